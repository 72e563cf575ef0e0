package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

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

/** No subscriber loses a message, and no publisher is refused, while other memory can give way. */
final class NeedlessLossTest extends MemoryFixture {
  private Reclaimer reclaimer() {
    return engine.services().reclaimer();
  }

  private long freed(Step step) {
    return engine.broker.memoryStats().reclaimedBytes().get(step);
  }

  @Test
  void qos0MessagesBehindABacklogOnDiskLastAsLongAsTheHistoryAndThenCountAsDropped() {
    Reader reader = reader("t");
    publish("t", 1, 1_000, QOS1);
    fillTo(LIMIT);
    reclaimer().makeRoom(1);
    fillTo(LIMIT / 2);
    engine.advance(Duration.ofSeconds(1));
    publish("t", 3_000, 200, QOS0);
    engine.advance(Duration.ofSeconds(2));
    long kept = 3_001 - partition("t").firstInMemory();
    reader.consumer.addCredit(3_000, 0);
    assertThat(offsets(reader)).startsWith(0L, 3_001 - kept).hasSize(1 + (int) kept);
    assertThat(engine.broker.stats().dropped()).isEqualTo(3_000 - kept).isPositive();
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
