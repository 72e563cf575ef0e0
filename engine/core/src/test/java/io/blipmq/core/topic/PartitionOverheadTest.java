package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.WhenFull;
import io.blipmq.core.MemoryFixture;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a partition holds beside its messages is small, or counted. */
final class PartitionOverheadTest extends MemoryFixture {
  private void leaveMemory() {
    partition("t").maintain(MemoryPressure.OUT);
  }

  private int indexEntries() {
    List<LogRecord> records = new ArrayList<>();
    partition("t").recovery().checkpoint(records::add);
    return ((LogRecord.PartitionState) records.getFirst()).landmarks().size() / 3;
  }

  @Test
  void evictionsDoNotGrowTheIndex() {
    for (int i = 0; i < 60; i++) {
      publish("t", 1, 200, QOS1);
      leaveMemory();
    }
    assertThat(indexEntries()).isBetween(1, 8);
  }

  @Test
  void aLargeIndexIsCountedUntilItsMessagesAreGone() {
    publish("t", 1, 200, QOS1);
    leaveMemory();
    long before = usedBytes();
    for (int i = 0; i < 100; i++) {
      publish("t", 1, 100_000, QOS1);
      leaveMemory();
    }
    int entries = indexEntries();
    assertThat(entries).isBetween(16, 64);
    // An entry has three numbers, and the partition's own charge covers the first few entries.
    assertThat(usedBytes() - before).isBetween((entries - 8) * 24L, entries * 48L);
    engine.broker.admin().purge("t");
    assertThat(usedBytes()).isEqualTo(before);
  }

  @Test
  void theMarksOfReadersThatComeAndGoTakeNoRoomFromMessages() {
    publish("t", 200, 200, QOS1);
    leaveMemory();
    long before = usedBytes();
    for (int i = 0; i < 100; i++) {
      partition("t").markRead(2L * i + 1, 2L * i + 2);
    }
    leaveMemory();
    assertThat(usedBytes()).isEqualTo(before);
  }

  @Test
  void aMostlyEmptyChunkLeavesWithTheOneBeforeIt() {
    publish("t", 90, 100, QOS1);
    assertThat(partition("t").lastChunk().size()).isGreaterThanOrEqualTo(128);
    while (partition("t").firstInMemory() < 80) {
      assertThat(partition("t").memoryEviction().evictIdle()).isPositive();
    }
    assertThat(partition("t").firstInMemory()).isEqualTo(90);
    assertThat(partition("t").lastChunk().size()).isLessThanOrEqualTo(16);
  }

  @Test
  void amongManyTopicsOnlyABusyOneGetsLargeChunks() {
    for (int i = 0; i < 1_000; i++) {
      create("other/" + i, 1, WhenFull.EVICT_OLDEST);
    }
    create("t", 1, WhenFull.EVICT_OLDEST);
    for (int round = 0; round < 5; round++) {
      publish("t", 400, 100, QOS0);
      assertThat(partition("t").lastChunk().size()).isLessThanOrEqualTo(64);
      engine.advance(Duration.ofSeconds(1));
    }
    publish("t", 1_200, 100, QOS0);
    assertThat(partition("t").lastChunk().size()).isGreaterThanOrEqualTo(128);
  }
}
