package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryFixture;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.registry.MemoryReclaimer.Step;
import io.blipmq.core.topic.Reclaimer;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No subscriber loses a message, and no publisher is refused, while other memory can give way. */
final class NeedlessLossTest extends MemoryFixture {
  private Reclaimer reclaimer() {
    return engine.services().reclaimer();
  }

  private long freed(Step step) {
    return engine.broker.memoryStats().reclaimedBytes().get(step);
  }

  /** Returns a reader whose first message is only in the journal. */
  private Reader readerOnDisk() {
    Reader reader = reader("t");
    publish("t", 1, 1_000, QOS1);
    fillTo(LIMIT);
    reclaimer().makeRoom(1);
    assertThat(bytesInMemory("t")).isZero();
    fillTo(LIMIT / 2);
    engine.advance(Duration.ofSeconds(1));
    return reader;
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 130_000})
  void qos0MessagesBehindABacklogOnDiskStayBelowTheLimit(int bytes) {
    Reader reader = readerOnDisk();
    publish("t", 3, bytes, QOS0);
    fillTo(LIMIT - 1);
    reclaimer().relieve();
    engine.advance(Duration.ofSeconds(2));
    fillTo(LIMIT / 2);
    assertThat(offsets(reader)).containsExactly(0L, 1L, 2L, 3L);
  }

  @Test
  void qos0MessagesBehindABacklogOnDiskOutlastTheHistory() {
    Reader reader = readerOnDisk();
    publish("t", 3_000, 200, QOS0);
    engine.advance(Duration.ofSeconds(2));
    reader.consumer.addCredit(3_000, 0);
    assertThat(offsets(reader)).hasSize(3_001);
  }

  @Test
  void aBacklogOnDiskKeepsAboutASixteenthOfTheLimitInMemory() {
    readerOnDisk();
    publish("t", 2_000, 1_000, QOS0);
    engine.advance(Duration.ofSeconds(2));
    assertThat(bytesInMemory("t")).isBetween(LIMIT / 16, LIMIT / 16 + 256_000);
  }

  @Test
  void aForgottenReaderOnDiskDoesNotLengthenTheHistory() {
    engine.reader("t", SubscribeOptions.group("forgotten")).close();
    readerOnDisk().close();
    publish("t", 3_000, 200, QOS0);
    engine.advance(Duration.ofSeconds(2));
    assertThat(partition("t").firstInMemory()).isGreaterThan(1_000);
    assertThat(partition("t").memoryEviction().historyBytes()).isEqualTo(bytesInMemory("t"));
  }

  @Test
  void aReaderOnDiskLosesMessagesBeforeALateOneInMemory() {
    readerOnDisk();
    publish("t", 5, 100_000, QOS0);
    Reader late = reader("live");
    publish("live", 3, 100_000, QOS0);
    reclaimer().relieve();
    fillTo(LIMIT);
    reclaimer().makeRoom(50_000);
    assertThat(offsets(late)).containsExactly(0L, 1L, 2L);
  }

  @ParameterizedTest
  @CsvSource({"AT_MOST_ONCE, BACKLOG", "AT_LEAST_ONCE, HISTORY"})
  void messagesBehindABacklogOnDiskGiveWayAtTheLimit(QoS qos, Step step) {
    readerOnDisk();
    publish("t", 3, 100_000, qos);
    fillTo(LIMIT);
    reclaimer().makeRoom(50_000);
    assertThat(freed(step)).isEqualTo(300_000);
  }

  @ParameterizedTest
  @CsvSource({"1, 300000", "100, 3000"})
  void messagesGiveWayAsSoonAsTheJournalHasThem(int topics, int bytes) {
    IntStream.range(0, 100).forEach(i -> engine.broker.topic("t/" + i));
    IntStream.range(0, topics).forEach(i -> engine.send("t/" + i, message(bytes, QOS1)));
    fillTo(LIMIT);
    reclaimer().makeRoom(50_000);
    assertThat(freed(Step.HISTORY)).isZero();
    engine.settle();
    reclaimer().makeRoom(50_000);
    assertThat(freed(Step.HISTORY)).isEqualTo(300_000);
  }

  @Test
  void aPromptReaderDoesNotHoldTheBacklogThatAStalledOneHasLost() {
    long limit = 1_280_000;
    engine = Engine.on(BrokerConfig.defaults(limit), new MemoryLog());
    reader("t");
    Reader prompt = reader("t");
    publish("t", 10, 5_000, QOS0);
    prompt.poll();
    publish("history", 1, 45_000, QOS1);
    fillTo(limit / 4 * 3 + 1);
    reclaimer().relieve();
    assertThat(freed(Step.HISTORY)).isEqualTo(45_000);
    publish("t", 1, 5_000, QOS0);
    fillTo(limit);
    reclaimer().makeRoom(5_000);
    assertThat(usedBytes()).isLessThan(limit - 5_000);
    assertThat(offsets(prompt)).containsExactly(10L);
  }
}
