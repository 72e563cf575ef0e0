package io.blipmq.api.internal;

import java.io.IOException;
import java.nio.file.Path;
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

  private record Loaded<T>(FileStamps stamps, T value) {}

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
    return new Renewing<>(
        files, loader, unusable, new Loaded<>(FileStamps.of(files.stream()), loader.load()));
  }

  @Override
  public T get() {
    FileStamps stamps = FileStamps.of(files.stream());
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
}
