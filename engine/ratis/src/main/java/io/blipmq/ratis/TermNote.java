package io.blipmq.ratis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Keeps a node's term safe from a full disk. Ratis stores the term and the vote in {@code
 * raft-meta}; when that write finds no space, it replaces the file with an empty one and then never
 * starts again. So we note the term when Ratis closes, in a file that already has its space.
 *
 * <p>The note is blank while Ratis runs, because an outdated term would let the node vote twice.
 * The restored file says that the node has voted for itself, so it grants no vote in that term.
 */
final class TermNote {
  private static final String NOTE = "last-term";
  private static final String PADDED = "%-20s";

  private TermNote() {}

  /** Records the term in which Ratis closed. Needs no free space. */
  static void write(Path folder, long term) throws IOException {
    overwrite(folder.resolve(NOTE), PADDED.formatted(term));
  }

  /** Blanks the note and reserves its space, before Ratis starts. */
  static void clear(Path folder) throws IOException {
    overwrite(folder.resolve(NOTE), PADDED.formatted(""));
  }

  /**
   * Restores a group's {@code raft-meta} if it has lost its content.
   *
   * @return false if the term is lost for good
   */
  static boolean restore(Path folder, Path group, String node) throws IOException {
    Path meta = group.resolve("current/raft-meta");
    if (!Files.exists(meta) || isWhole(read(meta))) {
      return true;
    }
    Path note = folder.resolve(NOTE);
    String term = Files.exists(note) ? read(note).strip() : "";
    if (!term.matches("\\d+")) {
      return false;
    }
    Path restored = meta.resolveSibling("raft-meta.restored");
    Files.deleteIfExists(restored);
    overwrite(restored, "term=%s\nvotedFor=%s\n".formatted(term, node));
    Files.move(restored, meta, StandardCopyOption.ATOMIC_MOVE);
    return true;
  }

  private static boolean isWhole(String meta) {
    return meta.endsWith("\n")
        && meta.lines().anyMatch(line -> line.matches("term=\\d+"))
        && meta.lines().anyMatch(line -> line.startsWith("votedFor="));
  }

  private static String read(Path file) throws IOException {
    return Files.readString(file, ISO_8859_1);
  }

  private static void overwrite(Path file, String text) throws IOException {
    Files.writeString(file, text, ISO_8859_1, CREATE, WRITE, SYNC);
  }
}
