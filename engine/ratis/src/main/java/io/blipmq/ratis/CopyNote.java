package io.blipmq.ratis;

import io.blipmq.api.internal.JournalFiles;
import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.cluster.LogPosition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Notes where the Raft log ended when the leader ordered a copy of the journal.
 *
 * <p>A node that stops after the copy, and before Ratis has discarded the old log, finds its
 * journal ahead of the log. So does a node whose log has lost its end, which must give up its vote.
 * The note tells them apart: if the log still ends as noted, it has lost nothing.
 *
 * <p>The file has one ASCII line: the version 1, the term and the index, with spaces between them.
 */
final class CopyNote {
  private static final String NOTE = "copying";

  private CopyNote() {}

  static void write(Path folder, LogPosition endOfLog) throws IOException {
    if (!says(folder, endOfLog)) {
      JournalFiles.sync(
          PrivateFiles.write(
              folder.resolve(NOTE), line(endOfLog).getBytes(StandardCharsets.US_ASCII)));
      JournalFiles.syncFolder(folder);
    }
  }

  /**
   * Discards the entries that a copy has superseded, and keeps the term, the vote and the members.
   * Call it before Ratis opens the log.
   *
   * @param stored the last entry in the journal
   */
  static void finishCopy(Path folder, LogPosition stored) throws IOException {
    if (!Files.exists(folder.resolve(NOTE))) {
      return;
    }
    LogPosition end = new RaftFolder(folder).end();
    if (says(folder, end) && isSuperseded(end, stored)) {
      for (Path group : LogRepair.groups(folder)) {
        Path current = group.resolve("current");
        // Oldest first, so that the log still ends as noted if this is cut off.
        for (LogSegment segment : LogSegment.newestFirst(current).reversed()) {
          Files.delete(segment.file());
          JournalFiles.syncFolder(current);
        }
      }
    }
    Files.delete(folder.resolve(NOTE));
  }

  /** Entries of an earlier term cannot follow the journal's last, so they were never committed. */
  private static boolean isSuperseded(LogPosition end, LogPosition stored) {
    return end.index() < stored.index() || end.term() < stored.term();
  }

  private static boolean says(Path folder, LogPosition endOfLog) throws IOException {
    Path note = folder.resolve(NOTE);
    return Files.exists(note)
        && Files.readString(note, StandardCharsets.ISO_8859_1).equals(line(endOfLog));
  }

  private static String line(LogPosition at) {
    return "1 " + at.term() + " " + at.index() + "\n";
  }
}
