package io.blipmq.api.internal;

import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Creates the folders and files of a journal so that only their owner can use them, because they
 * hold every message and the secret of tokens. Existing ones keep their mode. On Windows, they
 * inherit the permissions of their folder. Any thread.
 */
public final class PrivateFiles {
  private PrivateFiles() {}

  /** Creates a folder and its missing parents with the mode 700, and returns it. */
  public static Path createFolder(Path folder) throws IOException {
    return Files.createDirectories(folder, mode(folder, "rwx------"));
  }

  /** Opens a file, which gets the mode 600 if the options create it. */
  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    return FileChannel.open(file, Set.of(options), mode(file, "rw-------"));
  }

  /** Creates a file or replaces its contents, and returns it. */
  public static Path write(Path file, byte[] bytes) throws IOException {
    try (OutputStream out = overwrite(file)) {
      out.write(bytes);
    }
    return file;
  }

  /** Copies a file's contents, but not its mode, to a new file, and returns that. */
  public static Path copy(Path from, Path to) throws IOException {
    Files.deleteIfExists(to);
    try (InputStream in = Files.newInputStream(from);
        OutputStream out = overwrite(to)) {
      in.transferTo(out);
    }
    return to;
  }

  private static OutputStream overwrite(Path file) throws IOException {
    return Channels.newOutputStream(
        open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE));
  }

  private static FileAttribute<?>[] mode(Path path, String mode) {
    return JournalFiles.isPosix(path)
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
        }
        : new FileAttribute<?>[0];
  }

  /** Returns advice for the operator if every account can read messages in a journal's folder. */
  public static Optional<String> exposure(Path folder) {
    if (!JournalFiles.isPosix(folder)) {
      return Optional.empty();
    }
    try (Stream<Path> entries = Files.list(folder)) {
      for (Path above = folder.toRealPath(); above != null; above = above.getParent()) {
        if (!allows(above, OTHERS_EXECUTE)) {
          return Optional.empty();
        }
      }
      return entries.anyMatch(PrivateFiles::isExposed)
          ? Optional.of(
              "every account can read the messages in %s; run %s"
                  .formatted(folder, ShellCommand.of("chmod 700").argument(folder.toString())))
          : Optional.empty();
    } catch (IOException e) {
      // Whoever uses the folder reports that it cannot be read.
      return Optional.empty();
    }
  }

  /** Segments hold messages, and so do the subfolders of a cluster, a backup and a restore. */
  private static boolean isExposed(Path entry) {
    String name = String.valueOf(entry.getFileName());
    return name.matches("raft|replaced|kept-.*")
        ? allows(entry, OTHERS_EXECUTE)
        : name.endsWith(".wal") && allows(entry, OTHERS_READ);
  }

  private static boolean allows(Path path, PosixFilePermission permission) {
    try {
      return Files.getPosixFilePermissions(path).contains(permission);
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }
}
