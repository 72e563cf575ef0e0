package io.blipmq.api.internal;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The operations on a journal's files that differ between systems and locales. Any thread.
 *
 * <p>Windows cannot sync a folder, and syncs a file only if it is open for writing. It does not
 * delete or move a file while somebody has it open, such as a backup or a virus scanner.
 */
public final class JournalFiles {
  /** The names of segments, indexes and the marker files of deleted segments. */
  static final Pattern NAME = Pattern.compile("\\d{20}\\.(wal|idx|reclaimed)");

  /** Those names, and the names of the files with damaged or unsynced bytes or definitions. */
  static final Pattern ANY_NAME =
      Pattern.compile(NAME + "|(damaged|unsynced)-.*\\.bytes|definitions");

  private static final int MAX_ATTEMPTS = 500;
  private static final long PAUSE_NANOS = 10_000_000;

  private JournalFiles() {}

  static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  /** Makes a file's contents durable. */
  public static void sync(Path file) throws IOException {
    var mode = isPosix(file) ? StandardOpenOption.READ : StandardOpenOption.WRITE;
    try (FileChannel channel = FileChannel.open(file, mode)) {
      channel.force(true);
    }
  }

  /** Makes the names in a folder durable, where the system has a way to do that. */
  public static void syncFolder(Path folder) throws IOException {
    syncFolder(folder, () -> {});
  }

  /**
   * Makes the names in a folder durable.
   *
   * @param ifUnsupported runs if a Unix file system lacks the operation, as some shared folders do
   */
  public static void syncFolder(Path folder, Runnable ifUnsupported) throws IOException {
    if (!isPosix(folder)) {
      return;
    }
    try {
      sync(folder);
    } catch (IOException e) {
      if (!isUnsupported(e)) {
        throw e;
      }
      ifUnsupported.run();
    }
  }

  /**
   * Returns whether a sync failed with EINVAL. Java offers only the system's message, which may be
   * translated, so this also compares it with the message for a device that cannot be synced.
   */
  static boolean isUnsupported(IOException failure) {
    String message = failure.getMessage();
    if (failure.getClass() != IOException.class || message == null) {
      return false;
    }
    if (message.startsWith("Invalid argument")) {
      return true;
    }
    try {
      sync(Path.of("/dev/null"));
      return false;
    } catch (IOException unsupported) {
      return message.equals(unsupported.getMessage());
    }
  }

  /** The size of a disk, and the part of it that this process can still use. */
  public record Space(long totalBytes, long freeBytes) {}

  /** Measures the disk that holds a folder, even if no mount table lists it, as in a chroot. */
  public static Space space(Path folder) throws IOException {
    try {
      FileStore store = Files.getFileStore(folder);
      return new Space(store.getTotalSpace(), store.getUsableSpace());
    } catch (IOException e) {
      // File needs no mount table, but reports a failure as 0.
      File file = folder.toFile();
      long totalBytes = file.getTotalSpace();
      if (totalBytes == 0) {
        throw e;
      }
      return new Space(totalBytes, file.getUsableSpace());
    }
  }

  /** Deletes a file if it exists; on Windows, waits up to 5 seconds until nobody has it open. */
  public static void delete(Path file) throws IOException {
    whenClosed(file, () -> Files.deleteIfExists(file));
  }

  /** Moves a file atomically, replacing any existing one; waits as {@link #delete} does. */
  public static void move(Path from, Path to) throws IOException {
    whenClosed(from, () -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE));
  }

  private interface Change {
    void run() throws IOException;
  }

  private static void whenClosed(Path file, Change change) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        change.run();
        return;
      } catch (FileSystemException e) {
        // Java has no class for a sharing violation, and the system's text is translated.
        boolean inUse =
            e.getClass() == FileSystemException.class || e instanceof AccessDeniedException;
        if (!inUse || isPosix(file) || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  /**
   * Finds the files that earlier releases named in the digits of a locale, such as Arabic.
   *
   * @return each file by its correct name
   * @throws IOException if a file with the correct name exists too
   */
  public static Map<String, Path> withLocalDigits(Path folder) throws IOException {
    Map<String, Path> found = new TreeMap<>();
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) {
        if (String.valueOf(file.getFileName()).chars().allMatch(c -> c < 128 && c != '?')) {
          continue;
        }
        // The URI has the name's bytes, even if this process's locale cannot decode them.
        String path = file.toUri().getPath();
        String name = path.substring(path.lastIndexOf('/') + 1);
        String ascii = withAsciiDigits(name);
        if (!ascii.equals(name)
            && ANY_NAME.matcher(ascii).matches()
            && (found.put(ascii, file) != null || Files.exists(folder.resolve(ascii)))) {
          throw new IOException(
              "%s has the files of two journals, %s and %s; move those of one journal away"
                  .formatted(folder, ascii, name));
        }
      }
    }
    return found;
  }

  private static String withAsciiDigits(String name) {
    var ascii = new StringBuilder();
    name.codePoints()
        .forEach(
            c -> ascii.appendCodePoint(Character.isDigit(c) ? '0' + Character.digit(c, 10) : c));
    return ascii.toString();
  }

  /** Renames the files of {@link #withLocalDigits}. The caller has locked the folder. */
  public static void renameLocalDigits(Path folder) throws IOException {
    Map<String, Path> files = withLocalDigits(folder);
    for (Map.Entry<String, Path> file : files.entrySet()) {
      move(file.getValue(), folder.resolve(file.getKey()));
    }
    if (!files.isEmpty()) {
      syncFolder(folder);
    }
  }
}
