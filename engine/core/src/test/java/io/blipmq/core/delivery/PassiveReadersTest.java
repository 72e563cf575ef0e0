package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.Caller;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Readers that lose messages, or their subscription, rather than make a publisher wait or fail. */
final class PassiveReadersTest {
  private static final int LIMIT = 8 << 20;
  private static final BrokerConfig SMALL = BrokerConfig.defaults(LIMIT);
  private static final SubscribeOptions REPLAY =
      SubscribeOptions.unnamed().from(new StartPosition.Earliest());

  private final Visitor visitor = new Visitor();
  private Engine engine = Engine.inMemory(SMALL);

  @Test
  void itCanNeitherBlockNorJoinAGroup() {
    ConsumerState page = follow("t", REPLAY.withCapacity(2).withOverflow(OverflowPolicy.BLOCK));
    publish("t", 5, 1);
    assertThat(read(page)).containsExactly(3L, 4L);
    assertThat(engine.broker.stats().drops().capacity()).isEqualTo(3);
    assertThatThrownBy(() -> follow("t", SubscribeOptions.group("g")))
        .isInstanceOf(BlipException.NotPermitted.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"BLOCK", "FAIL"})
  void aFullTopicWaitsOnlyForOtherReaders(WhenFull whenFull) {
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(3), whenFull));
    ConsumerState page = follow("t", REPLAY);
    Engine.Reader keyed = engine.reader("t", REPLAY);
    publish("t", 3, 1);
    assertThat(keyed.poll(2)).hasSize(2);
    keyed.close();
    ConsumerState prompt = follow("t", REPLAY);
    // The reader that left has made room for two, wherever the stalled one stands.
    publish("t", 2, 1);
    assertThat(read(prompt)).containsExactly(2L, 3L, 4L);
    // Without other readers, a passive one makes room.
    publish("t", 3, 1);
    assertThat(read(page)).containsExactly(5L, 6L, 7L);
    assertThat(engine.broker.stats().drops().retention()).as("stalled and prompt").isEqualTo(5 + 2);
  }

  @Test
  void itMakesNoRoomAheadOfAGroup() {
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(3), WhenFull.FAIL));
    engine.reader("t", SubscribeOptions.group("g"));
    ConsumerState page = follow("t", REPLAY);
    publish("t", 3, 1);
    assertThat(read(page)).hasSize(3);
    engine.broker.unsubscribe(page);
    assertThat(engine.publish("t", "full").refusal).isEqualTo(ErrorCode.QUEUE_FULL);
  }

  @Test
  void aStalledReplayPinsNothingAndCountsWhatTheLogDeletes() {
    engine = Engine.on(SMALL, new MemoryLog());
    publish("t", 100, 100_000);
    ConsumerState page = follow("t", REPLAY);
    Partition partition = engine.broker.topic("t").partitions().getFirst();
    assertThat(partition.need(0, 49)).isEqualTo(LogNeeds.Need.UNREAD_HISTORY);

    partition.evict(50);
    engine.settle();
    engine.advance(Duration.ofSeconds(1));
    assertThat(partition.need(0, 49)).isEqualTo(LogNeeds.Need.NONE);
    assertThat(engine.broker.stats().dropped()).isEqualTo(50);
    assertThat(read(page)).isEqualTo(LongStream.range(50, 100).boxed().toList());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void stalledReplaysGiveUpTheirPagesAndLoseNothing(boolean merged) {
    engine = Engine.on(SMALL, new MemoryLog());
    publish("t/a", 1, 1);
    publish("t/b", 1, 1);
    List<ConsumerState> pages = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      pages.add(
          merged
              ? engine.broker.access(visitor).subscribeToFilter("t/+", REPLAY, () -> {})
              : follow("t/+", SubscribeOptions.unnamed()));
    }
    publish("t/a", 60, 100_000);
    publish("t/b", 60, 100_000);
    for (ConsumerState page : pages) {
      page.addCredit(1, 0);
      page.poll((_, _, _, _, _) -> false, 1);
    }
    assertThat(engine.services().pages().usedBytes()).isPositive();

    engine.time.advance(Duration.ofMillis(20));
    assertThat(engine.services().takeMemory(LIMIT - 50_000)).isTrue();
    assertThat(engine.services().pages().usedBytes()).isZero();
    engine.broker.budget().release(LIMIT - 50_000);
    pages.forEach(page -> assertThat(read(page)).hasSize(120));
  }

  @Test
  void aStalledPatternHoldsNoMessagesOfManyTopics() {
    ConsumerState page = follow("t/+", REPLAY);
    for (int i = 0; i < 200; i++) {
      publish("t/" + i, 1, 100_000);
    }
    long dropped = engine.broker.stats().drops().memory();
    assertThat(read(page)).hasSize((int) (200 - dropped)).isNotEmpty();
    assertThat(visitor.evictions).isZero();
  }

  @Test
  void aPromptReaderLosesNothingBesideAStalledOne() {
    follow("t", REPLAY);
    ConsumerState prompt = follow("t", REPLAY);
    for (long i = 0; i < 200; i++) {
      publish("t", 1, 100_000);
      assertThat(read(prompt)).containsExactly(i);
    }
  }

  @Test
  @Tag("slow")
  void patternsTakeNoRoomFromNewTopics() {
    int alone = declareUntilRefused();
    engine = Engine.inMemory(SMALL);
    for (int i = 0; i < 50; i++) {
      follow("t/+", REPLAY);
    }
    assertThat(declareUntilRefused()).isEqualTo(alone);
    assertThat(visitor.evictions).isPositive();
  }

  private int declareUntilRefused() {
    MemoryBudget budget = engine.broker.budget();
    for (int topics = 0; ; topics++) {
      try {
        engine.broker.admin().create("t/" + topics, TopicOptions.defaults().withPartitions(8));
      } catch (BlipException.QueueFull e) {
        return topics;
      }
      assertThat(budget.state().usedBytes()).isLessThan(budget.state().overdraftBytes() + 50_000);
    }
  }

  @Test
  void aStalledReaderKeepsNoIdleTopicFromMakingRoom() {
    MemoryBudget budget = engine.broker.budget();
    budget.state().take(budget.state().limitBytes() - 100_000);
    follow("t/+", REPLAY);
    for (int i = 0; i < 500; i++) {
      engine.publish("t/" + i, Engine.qos0("x")).confirmed();
      engine.advance(Duration.ofMillis(100));
    }
    assertThat(visitor.evictions).isOne();
    assertThat(engine.broker.stats().drops().memory()).isPositive();
  }

  @Test
  void manyReadersTakeNoRoomFromABacklog() {
    int alone = fillBacklog();
    engine = Engine.inMemory(SMALL);
    for (int i = 0; i < 600; i++) {
      engine.broker.admin().create("quiet/" + i, TopicOptions.defaults());
    }
    long topics = engine.broker.budget().usedBytes();
    assertThatThrownBy(
            () -> {
              while (true) {
                follow("quiet/+", REPLAY);
              }
            })
        .isInstanceOf(BlipException.QueueFull.class);
    assertThat(fillBacklog()).isGreaterThanOrEqualTo(alone - (int) (topics / 10_000) - 1);
    assertThat(engine.broker.readers("quiet/0")).isNotEmpty();
  }

  private int fillBacklog() {
    engine.reader("jobs", SubscribeOptions.group("g"));
    int jobs = 0;
    while (engine.publish("jobs", Message.of(new byte[10_000])).refusal == null) {
      jobs++;
    }
    return jobs;
  }

  private ConsumerState follow(String pattern, SubscribeOptions options) {
    return engine.broker.access(visitor).subscribe(pattern, options, () -> {});
  }

  private void publish(String topic, int messages, int bytes) {
    for (int i = 0; i < messages; i++) {
      engine.publish(topic, Message.of(new byte[bytes])).confirmed();
    }
  }

  private List<Long> read(ConsumerState page) {
    List<Long> offsets = new ArrayList<>();
    page.addCredit(1_000, 0);
    for (int idle = 0; idle < 3; ) {
      idle = page.poll((_, offset, _, _, _) -> offsets.add(offset), 1_000) == 0 ? idle + 1 : 0;
    }
    return offsets;
  }

  private static final class Visitor implements Caller {
    int evictions;

    @Override
    public boolean isPassive() {
      return true;
    }

    @Override
    public void evicted(BlipException reason) {
      evictions++;
    }

    @Override
    public void checkManage() {}

    @Override
    public void checkWatch() {}

    @Override
    public void checkSubscribe(String pattern) {}

    @Override
    public void checkPublish(String topic) {}

    @Override
    public boolean mayManage() {
      return false;
    }

    @Override
    public boolean mayWatch() {
      return false;
    }

    @Override
    public boolean mayRead(String topic) {
      return true;
    }

    @Override
    public boolean seesPayloads() {
      return true;
    }

    @Override
    public void audit(AuditEvent event, BlipException failure) {}
  }
}
