package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.DropStats;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryFixture;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.registry.MemoryReclaimer.Step;
import io.blipmq.core.topic.memory.Reclaimer;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** No subscriber loses a message, and no publisher is refused, while other memory can give way. */
final class NeedlessLossTest extends MemoryFixture {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private Reclaimer reclaimer() {
    return engine.services().reclaimer();
  }

  private long freed(Step step) {
    return engine.broker.memoryStats().reclaimedBytes().get(step);
  }

  /** Returns a reader whose one unread message is only in the journal. */
  private Reader readerOnDisk(SubscribeOptions options) {
    Reader reader = engine.reader("t", options);
    publish("t", 1, 1_000, QOS1);
    fillTo(LIMIT);
    reclaimer().makeRoom(1);
    fillTo(LIMIT / 2);
    engine.advance(Duration.ofSeconds(1));
    return reader;
  }

  private void publishQos0(int messages) {
    publish("t", messages, 200, QOS0);
    engine.advance(Duration.ofSeconds(2));
  }

  private List<Long> readAll(Reader reader) {
    reader.consumer.addCredit(10_000, 0);
    return offsets(reader);
  }

  private DropStats drops() {
    return engine.broker.admin().describe("t").drops();
  }

  @Test
  void qos0MessagesBehindABacklogOnDiskStayWhileMemoryIsFree() {
    Reader reader = readerOnDisk(GROUP);
    publishQos0(3_000);
    assertThat(partition("t").firstInMemory()).isGreaterThan(1_000);
    assertThat(readAll(reader)).isSorted().hasSize(3_001);
    assertThat(engine.broker.stats().dropped()).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"DROP_OLDEST", "DROP_NEW"})
  void qos0MessagesBehindABacklogOnDiskObeyTheCapacity(OverflowPolicy policy) {
    Reader reader = readerOnDisk(GROUP.withCapacity(2_000).withOverflow(policy));
    publishQos0(6_000);
    List<Long> got = readAll(reader);
    assertThat(got).hasSizeBetween(2_001, 4_000);
    assertThat(got.get(1) == 1).isEqualTo(policy == OverflowPolicy.DROP_NEW);
    assertThat(drops().capacity()).isEqualTo(6_001 - got.size());
  }

  @Test
  void qos0MessagesBehindABacklogOnDiskGiveWayAfterHistoryAndBeforeARefusal() {
    Reader reader = readerOnDisk(GROUP);
    publishQos0(3_000);
    publish("history", 100, 4_000, QOS1);
    fillTo(LIMIT);
    reclaimer().makeRoom(1);
    assertThat(freed(Step.BACKLOG)).isZero();
    for (int i = 0; i < 20 && freed(Step.BACKLOG) == 0; i++) {
      fillTo(LIMIT);
      reclaimer().makeRoom(50_000);
      assertThat(usedBytes()).isLessThanOrEqualTo(LIMIT - 50_000);
    }
    assertThat(partition("history").firstInMemory()).isEqualTo(100);
    fillTo(LIMIT / 2);
    List<Long> got = readAll(reader);
    assertThat(got).startsWith(0L).endsWith(3_000L).doesNotContain(1L);
    assertThat(drops().memory()).isEqualTo(3_001 - got.size());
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
