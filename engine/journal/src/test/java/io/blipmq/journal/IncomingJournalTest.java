package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.internal.IncomingJournal;
import io.blipmq.journal.disk.FileDisk;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One journal takes the place of another, or does not yet. */
final class IncomingJournalTest {
  private static final String FIRST = SegmentDescriptor.name(1);
  private static final String SECOND = SegmentDescriptor.name(5);
  private static final String THIRD = SegmentDescriptor.name(9);

  @TempDir Path folder;

  private static void put(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  private static String sum(Path file) throws IOException {
    return IncomingJournal.sha256(file);
  }

  private String text(String name) throws IOException {
    return Files.readString(folder.resolve(name));
  }

  /** An old journal of two segments; the new one keeps the second, and has the others new. */
  private Map<String, String> arrive(IncomingJournal journal) throws IOException {
    put(folder.resolve(FIRST), "old 1");
    put(folder.resolve(SECOND), "kept 5");
    put(folder.resolve("damaged-x.bytes"), "old damage");
    put(journal.incoming(FIRST), "new 1");
    put(journal.incoming(THIRD), "new 9");
    Map<String, String> sums = new TreeMap<>();
    sums.put(FIRST, sum(journal.incoming(FIRST)));
    sums.put(SECOND, sum(journal.current(SECOND)));
    sums.put(THIRD, sum(journal.incoming(THIRD)));
    return sums;
  }

  private void assertNew(Map<String, String> sums) throws IOException {
    assertThat(text(FIRST)).isEqualTo("new 1");
    assertThat(text(SECOND)).isEqualTo("kept 5");
    assertThat(text(THIRD)).isEqualTo("new 9");
    assertThat(text("replaced/" + FIRST)).isEqualTo("old 1");
    assertThat(text("replaced/damaged-x.bytes")).isEqualTo("old damage");
    assertThat(IncomingJournal.sums(folder)).hasValue(sums);
    assertThat(IncomingJournal.isIncomplete(folder)).isFalse();
    assertThat(folder.resolve("incoming")).doesNotExist();
  }

  @Test
  void takesThePlaceOfTheOldOne() throws Exception {
    try (IncomingJournal journal = IncomingJournal.open(folder)) {
      Map<String, String> sums = arrive(journal);
      assertThat(text(FIRST)).isEqualTo("old 1");
      journal.complete(sums);
      assertNew(sums);
      journal.deleteReplaced();
      assertThat(journal.replaced()).doesNotExist();
    }
  }

  /** Killed after so many files were moved: whoever opens the folder next finishes it. */
  @Test
  void finishesWhatWasInterruptedInTheMiddleOfTheSwitch() throws Exception {
    for (int moved = 0; moved < 4; moved++) {
      Map<String, String> sums;
      try (IncomingJournal journal = IncomingJournal.open(folder)) {
        sums = arrive(journal);
      }
      StringBuilder lines = new StringBuilder();
      sums.forEach((name, sum) -> lines.append(sum).append("  ").append(name).append('\n'));
      put(folder.resolve("incoming/SHA256SUMS"), lines.toString());
      Files.createFile(folder.resolve("incomplete"));
      if (moved > 0) {
        Files.createDirectory(folder.resolve("replaced"));
        Files.move(folder.resolve(FIRST), folder.resolve("replaced/" + FIRST));
      }
      if (moved > 1) {
        Files.move(folder.resolve("incoming/" + FIRST), folder.resolve(FIRST));
      }
      if (moved > 2) {
        Files.move(folder.resolve("incoming/" + THIRD), folder.resolve(THIRD));
      }
      assertThatThrownBy(() -> FileDisk.open(folder))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("incomplete");
      try (IncomingJournal journal = IncomingJournal.open(folder)) {
        assertNew(sums);
        journal.deleteReplaced();
        journal.forgetSums();
      }
      Files.delete(folder.resolve(THIRD));
      FileDisk.open(folder).close();
    }
  }

  /** Whoever has lost an old journal must not get an empty one instead of the backup. */
  @Test
  void keepsBrokersOutOfAFolderThatHasNothingElseYet() throws Exception {
    try (IncomingJournal journal = IncomingJournal.open(folder)) {
      put(journal.incoming(FIRST), "a part");
    }
    assertThatThrownBy(() -> FileDisk.open(folder)).hasMessageContaining("run that command again");
    try (IncomingJournal journal = IncomingJournal.open(folder)) {
      assertThat(Files.readString(journal.incoming(FIRST))).isEqualTo("a part");
      journal.complete(Map.of(FIRST, sum(journal.incoming(FIRST))));
    }
    FileDisk.open(folder).close();
  }

  @Test
  void takesNoFileThatIsNoneOfAJournal() throws Exception {
    try (IncomingJournal journal = IncomingJournal.open(folder)) {
      for (String name : new String[] {"../" + FIRST, "journal.lock", "", FIRST + "/x"}) {
        assertThatThrownBy(() -> journal.incoming(name)).isInstanceOf(IOException.class);
      }
    }
  }
}
