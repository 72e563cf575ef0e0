package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.internal.JournalMarker;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.Damage;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a start makes of a journal that ends earlier than it once did. */
@Tag("expects:journal_end_lost")
@Tag("expects:journal_messages_lost")
final class CleanEndTest {
  private static final String FIRST = SegmentDescriptor.name(1);
  private static final JournalConfig STRICT =
      LogOnDisk.config("none").withRecovery(RecoveryPolicy.STRICT);

  private final MemoryDisk disk = LogOnDisk.with("one", "two");

  private static List<Damage> damages(MemoryDisk disk) {
    try (Journal journal = LogOnDisk.open(STRICT, disk)) {
      return journal.damages();
    }
  }

  private static void cutAfter(MemoryDisk disk, String... texts) {
    disk.put(FIRST, Arrays.copyOf(disk.content(FIRST), LogOnDisk.endOf(texts)));
  }

  @Test
  void aLostRecordIsReportedUntilItsFileIsMovedAway() throws IOException {
    cutAfter(disk, "one");
    var lost = new Damage(1, LogOnDisk.endOf("one"), 2, 1);
    assertThat(damages(disk)).containsExactly(lost);
    assertThat(damages(disk)).containsExactly(lost);
    disk.delete(lost.file());
    assertThat(damages(disk)).isEmpty();
  }

  @Test
  void aLostSyncMarkIsNoLoss() {
    cutAfter(disk, "one", "two");
    assertThat(damages(disk)).isEmpty();
  }

  @Test
  void losingTheOnlySegmentBeginsAnotherJournal() throws IOException {
    disk.put(JournalMarker.IDENTITY.file(7), new byte[0]);
    disk.delete(FIRST);
    assertThat(damages(disk)).containsExactly(new Damage(1, 0, 1, 2));
    assertThat(JournalMarker.IDENTITY.find(disk.names())).isEmpty();
  }

  @Test
  void theEndStillCountsAfterALaterKillButAPowerCutIsNoLoss() {
    try (Journal journal = LogOnDisk.open(STRICT, disk)) {
      LogOnDisk.append(journal, "x".repeat(3_000), "y".repeat(500));
      for (int seed = 0; seed < 30; seed++) {
        assertThat(damages(disk.afterPowerCut(new Random(seed)))).as("seed %d", seed).isEmpty();
      }
      MemoryDisk killed = disk.afterProcessEnd();
      cutAfter(killed, "one");
      assertThat(damages(killed)).hasSize(1);
    }
  }

  @Test
  void aJournalWithoutRecordsLeavesItsFolderEmpty() throws IOException {
    var empty = new MemoryDisk();
    try (Journal journal = LogOnDisk.open(STRICT, empty)) {
      journal.snapshot().close();
    }
    assertThat(empty.names()).isEmpty();
  }
}
