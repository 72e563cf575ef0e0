package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryFixture;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.memory.StateBudget;
import io.blipmq.testkit.Configs;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How much of a partition stays in memory. */
final class PartitionMemoryTest extends MemoryFixture {
  private Chunk chunkAt(long offset) {
    return partition("t").resume(offset).chunk();
  }

  @ParameterizedTest
  @CsvSource({"NONE, 400000", "HIGH, 300000", "OUT, 0"})
  void aJournaledRetentionKeepsHalfABacklogShareInMemory(MemoryPressure pressure, long bytes) {
    create("t", 100, WhenFull.EVICT_OLDEST);
    publishChunks("t", 9, 100_000, QOS1);
    publish("t", 1, 100_000, QOS1);
    partition("t").maintain(pressure);
    assertThat(bytesInMemory("t")).isEqualTo(bytes);
    assertThat(partition("t").firstKept()).isZero();
  }

  @Test
  void historyShrinksOnlyWhileAReaderIsInTheJournal() {
    publishChunks("t", 7, 100_000, QOS1);
    reader("t");
    partition("t").maintain(MemoryPressure.HIGH);
    assertThat(bytesInMemory("t")).isEqualTo(400_000);

    engine.reader("t", SubscribeOptions.group("late"));
    partition("t").maintain(MemoryPressure.HIGH);
    assertThat(bytesInMemory("t")).isEqualTo(300_000);
  }

  @ParameterizedTest
  @CsvSource({
    "NONE, AT_LEAST_ONCE, 800000, false",
    "NONE, AT_LEAST_ONCE, 800001, true",
    "HIGH, AT_LEAST_ONCE, 524288, false",
    "HIGH, AT_LEAST_ONCE, 524289, true",
    "HIGH, AT_MOST_ONCE,  800001, false",
    "OUT,  AT_MOST_ONCE,    2000, true"
  })
  void aReaderSwitchesToTheJournalBeyondItsShareUnlessItWouldMissMessages(
      MemoryPressure pressure, QoS qos, int backlogBytes, boolean switches) {
    publishChunks("t", 2, 1_000, QOS1);
    partition("t").evict(1);
    Chunk chunk = chunkAt(1);
    publish("t", 1, backlogBytes - 1_000, qos);
    assertThat(partition("t").isBehindMemory(chunk, pressure)).isEqualTo(switches);
  }

  @Test
  void withoutHistoryAChunkIsReleasedAndCutOffOnceItHasBeenRead() {
    engine =
        Engine.inMemory(Configs.with(engine.config, "historyMessages", BrokerConfig.NO_HISTORY));
    Reader reader = reader("t");
    for (int first = 0; first < 6; first += 2) {
      publish("t", 2, 1_000, QOS0);
      Chunk chunk = chunkAt(first);
      reader.poll(1);
      partition("t").maintain(MemoryPressure.NONE);
      assertThat(bytesInMemory("t")).isEqualTo(2_000);
      assertThat(partition("t").isGone(chunk)).isFalse();

      reader.poll(1);
      partition("t").maintain(MemoryPressure.NONE);
      assertThat(bytesInMemory("t")).isZero();
      assertThat(partition("t").isGone(chunk)).isTrue();
    }
  }

  @Test
  void deletingATopicReleasesItsMessagesAndTheirCreationTimes() {
    StateBudget state = engine.broker.budget().state();
    long empty = usedBytes() - state.usedBytes();
    for (int i = 0; i < 40; i++) {
      publishChunks("t", 2, 1_000, QOS1);
      partition("t").memoryEviction().evictIdle();
      engine.time.advance(Duration.ofHours(1));
    }
    assertThat(usedBytes() - state.usedBytes()).isGreaterThan(empty + bytesInMemory("t"));
    engine.broker.admin().delete("t");
    assertThat(usedBytes() - state.usedBytes()).isEqualTo(empty);
  }

  @Test
  void aReaderOfEvictedHistorySwitchesToTheJournalOnlyWhenMemoryHasRunOut() {
    publishChunks("t", 1, 1_000, QOS1);
    Chunk chunk = chunkAt(0);
    partition("t").evict(1);
    publish("t", 1, 900_000, QOS1);
    assertThat(partition("t").isBehindMemory(chunk, MemoryPressure.HIGH)).isFalse();
    assertThat(partition("t").isBehindMemory(chunk, MemoryPressure.OUT)).isTrue();
  }

  @Test
  void withoutAJournalHistoryIsDroppedWhenMemoryHasRunOut() {
    useJournal(false);
    publish("t", 3, 1_000, QOS1);
    partition("t").maintain(MemoryPressure.OUT);
    assertThat(bytesInMemory("t")).isZero();
  }
}
