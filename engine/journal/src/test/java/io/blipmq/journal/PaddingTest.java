package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.journal.disk.DiskFullException;
import io.blipmq.journal.format.RecordDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Writes of a medium size extend the segment with zeros, in aligned blocks. */
final class PaddingTest {
  private static final String FIRST = "00000000000000000001.wal";
  private static final int BLOCK_BYTES = 128 << 10;
  private static final String MEDIUM = "m".repeat(50_000);
  private static final JournalConfig CONFIG = LogOnDisk.config("none").withSegmentBytes(1 << 20);

  private final MemoryDisk disk = new MemoryDisk();

  @Test
  void onlyMediumWritesArePaddedAndACleanStopRemovesTheZeros() {
    String large = "l".repeat(100_000);
    try (Journal journal = LogOnDisk.open(CONFIG, disk)) {
      LogOnDisk.append(journal, "small");
      LogOnDisk.append(journal, large);
      assertThat(disk.content(FIRST).length).isEqualTo(LogOnDisk.endOf("small", large));
      LogOnDisk.append(journal, MEDIUM);
      assertThat(disk.content(FIRST).length).isEqualTo(2 * BLOCK_BYTES);
      assertThat(journal.stats().storedBytes()).isEqualTo(2 * BLOCK_BYTES);
    }
    assertThat(disk.content(FIRST).length)
        .isEqualTo(LogOnDisk.endOf("small", large, MEDIUM) + RecordDescriptor.SYNC_MARK_BYTES);
    assertThat(LogOnDisk.read(CONFIG, disk)).containsExactly("small", large, MEDIUM);
  }

  @Test
  void aStartAfterACrashContinuesWhereTheRecordsEnd() {
    try (Journal journal = LogOnDisk.open(CONFIG, disk)) {
      LogOnDisk.append(journal, MEDIUM);
      MemoryDisk killed = disk.afterProcessEnd();
      assertThat(killed.content(FIRST).length).isEqualTo(BLOCK_BYTES);
      List<String> read = new ArrayList<>();
      try (Journal next = LogOnDisk.open(CONFIG, killed, read)) {
        assertThat(read).containsExactly(MEDIUM);
        assertThat(next.damages()).isEmpty();
        LogOnDisk.append(next, "next");
      }
      assertThat(LogOnDisk.read(CONFIG, killed)).containsExactly(MEDIUM, "next");
    }
  }

  @Test
  void aRecordIsStoredEvenIfTheDiskHasNoSpaceForThePadding() {
    try (Journal journal = LogOnDisk.open(CONFIG, disk)) {
      LogOnDisk.append(journal, "small");
      var refused = new AtomicBoolean();
      disk.onCall((call, _) -> {
        if (call.equals("write") && !refused.getAndSet(true)) {
          throw new DiskFullException("injected");
        }
      });
      LogOnDisk.append(journal, MEDIUM);
      assertThat(journal.health().healthy()).isTrue();
    }
    assertThat(LogOnDisk.read(CONFIG, disk)).containsExactly("small", MEDIUM);
  }
}
