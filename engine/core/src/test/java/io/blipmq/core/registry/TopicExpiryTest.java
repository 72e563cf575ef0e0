package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.ManualTime;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.TopicRow;
import io.blipmq.core.topic.table.Table;
import io.blipmq.core.topic.table.Tables;
import io.blipmq.testkit.Configs;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

// style: every test here needs the same crowded broker, and the same three kinds of restart
/** Topics that were created by their first use go by themselves. */
class TopicExpiryTest {
  /** Has memory for about 470 topics. */
  private BrokerConfig config = BrokerConfig.defaults(1 << 20);

  private final ManualTime time = new ManualTime(1);
  private MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(config, log, time);
  private int replies;

  enum Restart {
    NONE,
    FROM_THE_BEGINNING,
    FROM_A_CHECKPOINT
  }

  private void restart(Restart how) {
    if (how == Restart.FROM_A_CHECKPOINT) {
      engine.checkpoint().begin(true);
      while (engine.checkpoint().isUnderWay()) {
        engine.advance(Duration.ofMillis(5));
      }
    }
    if (how != Restart.NONE) {
      open(log.crashAfterCheckpoint());
    }
  }

  private void open(MemoryLog stored) {
    log = stored;
    engine = Engine.on(config, log, time);
  }

  private Message.Builder message(QoS qos) {
    return Message.builder("m").qos(qos).createdMillis(time.wall().toEpochMilli());
  }

  private long publish(String topic, QoS qos) {
    return engine.publish(topic, message(qos).build()).confirmed().offset();
  }

  private void pass(Duration duration) {
    engine.advance(Duration.ofSeconds(1));
    engine.advance(duration);
    engine.advance(Duration.ofSeconds(1));
  }

  private void useOnce(int topics, QoS qos) {
    for (int i = 0; i < topics; i++) {
      publish("reply/" + replies++, qos);
    }
  }

  /** Makes memory for state short, for long enough that every topic has had its turn. */
  private void crowd() {
    useOnce(1_500, QoS.AT_MOST_ONCE);
  }

  private boolean has(String topic) {
    return engine.broker.hasTopic(topic);
  }

  private Engine.Reader fromEarliest(String pattern) {
    return engine.reader(pattern, SubscribeOptions.unnamed().from(new StartPosition.Earliest()));
  }

  private List<String> findings() {
    return engine.broker.explainer().broker().findings().stream().map(Finding::code).toList();
  }

  @ParameterizedTest
  @EnumSource
  void aTopicGoesWithItsHistoryAndGivesItsMemoryBack(Restart how) {
    publish("t", QoS.AT_MOST_ONCE);
    publish("t", QoS.AT_LEAST_ONCE);
    publish("t", QoS.AT_LEAST_ONCE);
    pass(Duration.ofDays(6));
    restart(how);
    pass(Duration.ofHours(23));
    assertThat(has("t")).isTrue();

    pass(Duration.ofHours(4));

    assertThat(has("t")).isFalse();
    assertThat(engine.broker.stats().memoryBytes()).isZero();
  }

  @Test
  void aTopicWhoseMessagesHaveExpiredGoesAfterAMinute() {
    engine.publish("t", message(QoS.AT_LEAST_ONCE).ttlMillis(100).build());
    pass(Duration.ofSeconds(50));
    assertThat(has("t")).isTrue();
    pass(Duration.ofSeconds(10));
    assertThat(has("t")).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void neededTopicsStayWhenMemoryIsShort(Restart how) {
    IntStream.range(0, 100).forEach(job -> publish("jobs", QoS.AT_LEAST_ONCE));
    engine.broker.admin().create("declared", TopicOptions.defaults());
    List<String> once = List.of("altered", "created-later", "retained", "read", "grouped");
    once.forEach(topic -> publish(topic, QoS.AT_MOST_ONCE));
    engine.broker.admin().alter("altered", TopicOptions.defaults());
    engine.broker.admin().create("created-later", TopicOptions.defaults());
    engine.broker.table(Tables.RETAINED).put("retained", Message.of("on"), Table.NOBODY);
    engine.reader("grouped", SubscribeOptions.group("g").withQos(QoS.AT_MOST_ONCE)).poll();
    engine.publish("delayed", message(QoS.AT_LEAST_ONCE).delay(Duration.ofDays(1)).build());
    Engine.Reader reader = engine.reader("id", SubscribeOptions.unnamed());
    engine.publish("id", message(QoS.AT_LEAST_ONCE).dedupId("once").build());
    reader.ackAll(reader.poll());
    reader.close();
    restart(how);
    reader = fromEarliest("id");
    reader.ackAll(reader.poll());
    reader.close();

    crowd();

    assertThat(
            List.of(
                "jobs",
                "declared",
                "altered",
                "created-later",
                "retained",
                "grouped",
                "delayed",
                "id"))
        .allMatch(this::has);
    assertThat(has("read")).isFalse();
    assertThat(engine.reader("jobs", SubscribeOptions.group("first")).poll()).hasSize(100);
    pass(Duration.ofMinutes(3));
    crowd();
    assertThat(has("id")).isFalse();
  }

  @Test
  void withoutAJournalAnUnreadQos1MessageKeepsItsTopic() {
    engine = Engine.inMemory(config);
    publish("jobs", QoS.AT_LEAST_ONCE);
    crowd();
    pass(Duration.ofDays(30));

    assertThat(engine.broker.awakeTopics()).extracting(TopicStats::name).containsExactly("jobs");
  }

  @Test
  void aPatternKeepsOnlyTheTopicsThatItHasNotSettled() {
    Engine.Reader all = engine.reader("#", SubscribeOptions.group("all"));
    publish("in-flight", QoS.AT_LEAST_ONCE);
    assertThat(all.poll()).hasSize(1);

    for (int i = 0; i < 5_000; i++) {
      useOnce(1, QoS.AT_LEAST_ONCE);
      List<Engine.Got> got = all.poll();
      assertThat(got).extracting(Engine.Got::topic).containsExactly("reply/" + i);
      all.ackAll(got);
      all.consumer.addCredit(1, 0);
    }

    assertThat(has("reply/100")).isFalse();
    restart(Restart.FROM_THE_BEGINNING);
    assertThat(engine.reader("#", SubscribeOptions.group("all")).poll())
        .extracting(Engine.Got::topic)
        .containsExactly("in-flight");
  }

  @Test
  void aWildcardSubscriptionFindsRoomForItsCursors() {
    crowd();
    Engine.Reader all = engine.setReader("session", "#");
    publish("new", QoS.AT_LEAST_ONCE);

    assertThat(all.poll()).hasSize(1);
  }

  /** Its cursors may fit to the last byte, and its session still has to be stored. */
  @Test
  void aWildcardSubscriptionLeavesRoomForOtherState() {
    for (int topics = 205; topics < 230; topics++) {
      open(new MemoryLog());
      useOnce(topics, QoS.AT_MOST_ONCE);
      pass(Duration.ofSeconds(1));

      engine.setReader("session", "#");

      engine.broker.table("sessions").put("one", Message.of(new byte[4_000]), Table.NOBODY);
      assertThat(engine.broker.budget().state().isFull()).as("%d topics", topics).isFalse();
    }
  }

  /** A refused attempt leaves the unread topics awake, and they take more than one search frees. */
  @ParameterizedTest
  @ValueSource(ints = {60, 100, 140, 180})
  void aWildcardSubscriptionFindsRoomForTheUnreadTopicsThatItWakes(int unread) {
    useOnce(unread, QoS.AT_LEAST_ONCE);
    crowd();

    Engine.Reader all = engine.setReader("session", "#");

    publish("new", QoS.AT_LEAST_ONCE);
    assertThat(all.poll()).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource
  void aNameThatIsUsedAgainGoesOnBehindItsOffsets(Restart how) {
    IntStream.range(0, 10).forEach(i -> publish("t", QoS.AT_MOST_ONCE));
    pass(Duration.ofDays(8));
    assertThat(has("t")).isFalse();
    restart(how);

    assertThat(publish("t", QoS.AT_LEAST_ONCE)).isEqualTo(10);
    assertThat(publish("never-used", QoS.AT_LEAST_ONCE)).isZero();

    restart(how);
    var own = SubscribeOptions.unnamed().from(new StartPosition.Offset(10));
    assertThat(engine.reader("t", own).poll()).extracting(Engine.Got::offset).containsExactly(10L);
    assertThat(fromEarliest("t").poll()).extracting(Engine.Got::offset).containsExactly(10L);
    assertThat(engine.broker.stats().drops()).isEqualTo(io.blipmq.api.DropStats.NONE);
  }

  @Test
  void aPublisherWhoHoldsATopicThatHasGoneLosesNothing() {
    publish("t", QoS.AT_MOST_ONCE);
    BrokerTopic stale = engine.broker.topic("t");
    pass(Duration.ofDays(8));
    assertThat(stale.deleted()).isTrue();

    for (Message.Builder message :
        List.of(
            message(QoS.AT_MOST_ONCE),
            message(QoS.AT_LEAST_ONCE).dedupId("once"),
            message(QoS.AT_LEAST_ONCE).dedupId("once"),
            message(QoS.AT_LEAST_ONCE).delayMillis(10))) {
      Engine.Answer answer = new Engine.Answer();
      stale.publish(Publication.of(List.of(message.build())), answer);
      engine.advance(Duration.ofMillis(20));
      answer.confirmed();
    }

    engine.advance(Duration.ofMillis(20));
    assertThat(fromEarliest("t").poll()).extracting(Engine.Got::offset).containsExactly(1L, 2L, 3L);
  }

  @ParameterizedTest
  @EnumSource
  void unreadOneTimeTopicsAreCheapAndKeepTheirMessages(Restart how) {
    useOnce(1_400, QoS.AT_LEAST_ONCE);
    restart(how);

    assertThat(engine.broker.budget().state().usedBytes())
        .isLessThan(config.memoryLimitBytes() / 2);
    assertThat(engine.broker.stats().topics()).isEqualTo(1_400);
    assertThat(engine.broker.admin(LocalCaller.PROGRAM).list())
        .hasSize(1_400)
        .allMatch(t -> t.depth() == 1);
    for (int i = 0; i < 1_400; i += 7) {
      Engine.Reader late = fromEarliest("reply/" + i);
      late.poll(0);
      assertThat(late.texts()).as("reply/" + i).containsExactly("m");
      late.close();
    }
    pass(Duration.ofDays(8));
    pass(Duration.ofMinutes(2));
    assertThat(engine.broker.stats().topics()).isZero();
    assertThat(engine.broker.stats().drops().unread()).isEqualTo(1_200);
  }

  private TopicRow resting(String topic) {
    publish(topic, QoS.AT_LEAST_ONCE);
    publish(topic, QoS.AT_LEAST_ONCE);
    crowd();
    return (TopicRow) java.util.Objects.requireNonNull(engine.topics().entry(topic));
  }

  @ParameterizedTest
  @EnumSource
  void aRestingTopicWakesForAGroupOnAPatternAndForAPublisher(Restart how) {
    resting("jobs/a");
    resting("other");
    Engine.Reader live = engine.setReader("", "other/#");
    assertThat(publish("other", QoS.AT_LEAST_ONCE)).isEqualTo(2);
    assertThat(live.poll()).extracting(Engine.Got::offset).containsExactly(2L);
    engine.reader("jobs/+", SubscribeOptions.group("g")).close();
    crowd();
    restart(how);

    Engine.Reader worker = engine.reader("jobs/+", SubscribeOptions.group("g"));
    worker.poll(0);
    assertThat(worker.poll()).extracting(Engine.Got::offset).containsExactly(0L, 1L);
  }

  @Test
  void theLogKeepsARestingTopicsMessagesUntilItIsShortOfSpace() {
    int id = resting("t").id();
    LogNeeds needs = engine.needs();
    assertThat(needs.need(id, 0, 0, 1)).isEqualTo(LogNeeds.Need.UNREAD_HISTORY);

    needs.evict(id, 0, 1);
    pass(Duration.ZERO);

    assertThat(needs.need(id, 0, 0, 1)).isEqualTo(LogNeeds.Need.NONE);
    assertThat(publish("t", QoS.AT_LEAST_ONCE)).isGreaterThanOrEqualTo(2);
  }

  @Test
  void restingTopicsThatWakeForGoodCannotExhaustMemory() {
    useOnce(1_400, QoS.AT_LEAST_ONCE);
    Message later = message(QoS.AT_LEAST_ONCE).delay(Duration.ofDays(1)).build();

    assertThatThrownBy(
            () -> IntStream.range(0, 1_400).forEach(i -> engine.publish("reply/" + i, later)))
        .isInstanceOf(BlipException.QueueFull.class);

    assertThat(engine.broker.budget().state().usedBytes()).isLessThan(600 << 10);
  }

  @Test
  void subscribersThatCameAndWentLeaveNothingOnAQuietTopic() {
    publish("commands", QoS.AT_MOST_ONCE);
    Engine.Reader stays = engine.reader("commands", SubscribeOptions.unnamed());
    WeakReference<Object> first = comeAndGo();
    IntStream.range(0, 3).forEach(i -> comeAndGo());

    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          System.gc();
          return first.get() == null;
        });
    publish("commands", QoS.AT_MOST_ONCE);
    assertThat(stays.poll()).hasSize(1);
  }

  private WeakReference<Object> comeAndGo() {
    Engine.Reader device = engine.reader("commands", SubscribeOptions.unnamed());
    assertThat(device.poll()).isEmpty();
    device.close();
    return new WeakReference<>(device.consumer.subscription());
  }

  @Test
  void publishersWhoRaceWithTheRemovalOfTheirTopicsLoseNothing() throws Exception {
    int each = 1_500;
    Semaphore window = new Semaphore(20);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        BlipMQ blip =
            new EmbeddedBroker(Broker.open(config, Optional.empty(), Environment.system()));
        Consumer all = blip.subscribe("#", SubscribeOptions.group("all"))) {
      List<Topic> handles = IntStream.range(0, 400).mapToObj(i -> blip.topic("t/" + i)).toList();
      for (int seed = 0; seed < 3; seed++) {
        Random random = new Random(seed);
        var _ =
            threads.submit(() -> {
              for (int i = 0; i < each; i++) {
                window.acquire();
                handles.get(random.nextInt(handles.size())).publish("m");
              }
              return each;
            });
      }
      Map<String, Long> offsets = new HashMap<>();
      try {
        for (int i = 0; i < 3 * each; i++) {
          Delivery got = all.receive(Duration.ofSeconds(30)).orElseThrow();
          assertThat(got.offset()).isGreaterThan(offsets.getOrDefault(got.topic(), -1L));
          offsets.put(got.topic(), got.offset());
          all.ack(got);
          window.release();
        }
      } finally {
        threads.shutdownNow();
      }
      assertThat(blip.stats().topics()).isLessThan(handles.size());
    }
  }

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void whenStateIsFullATopicGetsItsFirstWorkerAndOtherGroupsAreRefused() {
    assertThatThrownBy(() -> useOnce(5_000, QoS.AT_LEAST_ONCE))
        .isInstanceOf(BlipException.QueueFull.class);
    // Leaves room for a topic, but not for its group as well, which is too large for the reserve.
    String filter = "key == '" + "x".repeat(4_000) + "'";
    engine.broker.budget().state().take(-1_500);
    time.advance(Duration.ofSeconds(1));

    assertThatThrownBy(() -> engine.reader("new", SubscribeOptions.group("g").withFilter(filter)))
        .isInstanceOf(BlipException.QueueFull.class);

    Engine.Reader worker = engine.reader("reply/0", SubscribeOptions.group("first"));
    worker.poll(0);
    assertThat(worker.texts()).containsExactly("m");
    assertThatThrownBy(
            () -> engine.reader("reply/0", SubscribeOptions.group("second").withFilter(filter)))
        .isInstanceOf(BlipException.QueueFull.class);
  }

  @Test
  void explainAndHealthSayThatStateIsFull() {
    assertThatThrownBy(() -> useOnce(5_000, QoS.AT_LEAST_ONCE))
        .isInstanceOf(BlipException.QueueFull.class);
    assertThat(findings()).containsExactly("state-full", "topic-crowd");
    assertThat(engine.broker.stateProblem()).isPresent();

    pass(Duration.ofDays(8));

    assertThat(findings()).isEmpty();
    assertThat(engine.broker.stateProblem()).isEmpty();
  }

  @Test
  void topicsOfAnEarlierReleaseGoOnlyWhenStateIsFull() {
    open(
        new MemoryLog(
            IntStream.rangeClosed(1, 450)
                .<LogRecord>mapToObj(
                    id -> new LogRecord.TopicCreated(id, "old/" + id, TopicOptions.defaults()))
                .toList()));
    pass(Duration.ofDays(30));
    restart(Restart.FROM_A_CHECKPOINT);
    pass(Duration.ofDays(30));
    assertThat(engine.broker.stats().topics()).isEqualTo(450);

    useOnce(300, QoS.AT_LEAST_ONCE);

    assertThat(IntStream.rangeClosed(1, 450).filter(id -> !has("old/" + id)))
        .hasSizeGreaterThan(50);
  }

  @Test
  void aTopicStaysIfAPublishWouldNotCreateItAgain() {
    publish("t", QoS.AT_MOST_ONCE);
    config = Configs.with(config, "createTopics", false);
    restart(Restart.FROM_THE_BEGINNING);
    pass(Duration.ofDays(30));
    assertThat(has("t")).isTrue();
  }

  @Test
  void deadLettersStayUntilTheyAreDealtWithAndTheirTopicGoesLater() {
    engine = Engine.inMemory(config);
    Engine.Reader worker = engine.reader("t", SubscribeOptions.group("g").withMaxRetries(0));
    publish("t", QoS.AT_LEAST_ONCE);
    worker.nack(worker.poll().getFirst(), 0);
    pass(Duration.ofDays(30));
    crowd();

    assertThat(engine.broker.admin().discardDeadLetters("t", "g", DeadLetterSelection.all()))
        .isOne();

    pass(Duration.ofDays(8));
    assertThat(has("$dlq/t/g")).isFalse();
    assertThat(engine.broker.stats().subscriptions()).isOne();
  }
}
