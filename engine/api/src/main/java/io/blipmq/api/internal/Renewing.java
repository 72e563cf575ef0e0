package io.blipmq.api.internal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A value that is loaded from files, such as certificates, and reloaded when they change. While the
 * files are unusable, as when only one of a pair has been replaced, the last value stays.
 * Thread-safe.
 */
public final class Renewing<T> implements Supplier<T> {
  private final List<Path> files;
  private final Loader<T> loader;
  private final Consumer<IOException> unusable;
  private volatile Loaded<T> last;
  private volatile boolean reported;

  /** Loads the value from the files. */
  public interface Loader<T> {
    T load() throws IOException;
  }

  private record Loaded<T>(List<?> stamps, T value) {}

  private Renewing(
      List<Path> files, Loader<T> loader, Consumer<IOException> unusable, Loaded<T> first) {
    this.files = files;
    this.loader = loader;
    this.unusable = unusable;
    this.last = first;
  }

  /**
   * Loads the first value.
   *
   * @param unusable called once when changed files cannot be used
   */
  public static <T> Renewing<T> load(
      List<Path> files, Loader<T> loader, Consumer<IOException> unusable) throws IOException {
    return new Renewing<>(files, loader, unusable, new Loaded<>(stamps(files), loader.load()));
  }

  @Override
  public T get() {
    List<?> stamps = stamps(files);
    if (!stamps.equals(last.stamps())) {
      try {
        last = new Loaded<>(stamps, loader.load());
        reported = false;
      } catch (IOException e) {
        if (!reported) {
          reported = true;
          unusable.accept(e);
        }
      }
    }
    return last.value();
  }

  /** Returns a value that differs whenever one of the files has been changed or replaced. */
  private static List<?> stamps(List<Path> files) {
    List<Object> stamps = new ArrayList<>();
    for (Path file : files) {
      try {
        BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
        stamps.add(Arrays.<Object>asList(now.lastModifiedTime(), now.size(), now.fileKey()));
      } catch (IOException e) {
        // The loader reports the error.
        stamps.add(file);
      }
    }
    return stamps;
  }
}
