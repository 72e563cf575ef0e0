package io.blipmq.server.config;

import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds the journal in either place that the packages use. The Debian package keeps it in {@code
 * /var/lib/blipmq}, and the container image in the subfolder {@code journal}; a broker that gets
 * the other package's configuration must not start empty.
 */
final class PackagedJournal {
  private static final Path DATA = Path.of("/var/lib/blipmq");

  private PackagedJournal() {}

  /** Returns the configured folder, unless only the other package's folder has a journal. */
  static Path find(Path configured, Consumer<String> warnings) {
    return find(DATA, configured, warnings);
  }

  static Path find(Path data, Path configured, Consumer<String> warnings) {
    Path nested = data.resolve("journal");
    Path folder = configured.toAbsolutePath().normalize();
    Path other = folder.equals(data) ? nested : data;
    if (!(folder.equals(data) || folder.equals(nested)) || !mayHoldJournal(other)) {
      return configured;
    }
    if (mayHoldJournal(folder)) {
      warnings.accept(
          "wal.directory: using the journal in %s; the second journal in %s is not read"
              .formatted(folder, other));
      return configured;
    }
    warnings.accept(
        "wal.directory: %s has no journal, so the one in %s is used; set wal.directory to it"
            .formatted(folder, other));
    return other;
  }

  /** Whether a folder may hold a journal. An unreadable one counts, so startup reports it. */
  private static boolean mayHoldJournal(Path folder) {
    if (!Files.isDirectory(folder)) {
      return false;
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .anyMatch(name -> name.equals("raft") || SegmentDescriptor.firstId(name).isPresent());
    } catch (IOException e) {
      return true;
    }
  }
}
