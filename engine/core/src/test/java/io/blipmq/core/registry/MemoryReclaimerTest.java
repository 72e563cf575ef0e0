package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.registry.MemoryReclaimer.Step;
import io.blipmq.core.registry.MemoryStats.Holder;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The order in which memory gives way. */
class MemoryReclaimerTest {
  private static final int LIMIT = 4 << 20;
  private static final BrokerConfig CONFIG = BrokerConfig.defaults(LIMIT);

  private final MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(CONFIG, log);

  private void restart() {
    engine.settle();
    engine = Engine.on(CONFIG, log.crash(0));
  }

  private void open(boolean journaled) {
    engine = journaled ? engine : Engine.inMemory(CONFIG);
  }

  /** Lets history fill the memory, so that only the order of giving way shortens it. */
  private void openWithLongHistory(boolean journaled) {
    BrokerConfig config = CONFIG.withHistoryBytes(LIMIT);
    engine = journaled ? Engine.on(config, new MemoryLog()) : Engine.inMemory(config);
  }

  private void publish(String topic, int bytes, QoS qos) {
    engine.publish(topic, Message.builder(new byte[bytes]).qos(qos).build()).confirmed();
  }

  private void publishToEach(String prefix, int topics, int bytes, QoS qos) {
    for (int i = 0; i < topics; i++) {
      publish(prefix + i, bytes, qos);
    }
  }

  private long used() {
    return engine.broker.stats().memoryBytes();
  }

  private long dropped() {
    return engine.broker.stats().drops().memory();
  }

  private List<Got> drain(Reader reader) {
    List<Got> all = new ArrayList<>();
    while (true) {
      int signals = reader.signals;
      List<Got> got = reader.poll();
      reader.consumer.addCredit(got.size(), 0);
      got.stream().filter(one -> one.message().qos() == QoS.AT_LEAST_ONCE).forEach(reader::ack);
      if (got.isEmpty() && reader.signals == signals) {
        return all;
      }
      all.addAll(got);
    }
  }

  private List<Got> history(String topic) {
    Reader late =
        engine.reader(topic, SubscribeOptions.unnamed().from(new StartPosition.Earliest()));
    List<Got> all = drain(late);
    late.close();
    return all;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void historyGivesWayGraduallyAndAPromptReaderLosesNothing(boolean journaled) {
    openWithLongHistory(journaled);
    publishToEach("quiet/", 5, 400, QoS.AT_MOST_ONCE);
    Reader prompt = engine.setReader("", "home/#");
    long lowest = Long.MAX_VALUE;
    for (int round = 0; round < 200; round++) {
      publishToEach("home/", 100, 400, QoS.AT_MOST_ONCE);
      assertThat(drain(prompt)).hasSize(100);
      assertThat(used()).isLessThan(LIMIT / 100 * 80);
      lowest = round < 100 ? lowest : Math.min(lowest, used());
    }
    assertThat(lowest).isGreaterThan(LIMIT / 100 * 70);
    assertThat(dropped()).isZero();
    assertThat(engine.broker.memoryStats().reclaimedBytes())
        .containsEntry(Step.JOURNALED, 0L)
        .containsEntry(Step.BACKLOG, 0L)
        .hasEntrySatisfying(Step.HISTORY, bytes -> assertThat(bytes).isGreaterThan(LIMIT));
    assertThat(history("quiet/+")).hasSize(5);
    assertThat(history("home/7").getLast().offset()).isEqualTo(199);
  }

  @Test
  void historyKeepsItsLengthWhileThereIsRoom() {
    openWithLongHistory(true);
    for (int round = 0; round < 100; round++) {
      publishToEach("home/", 50, 400, QoS.AT_MOST_ONCE);
      engine.advance(Duration.ofSeconds(1));
    }
    assertThat(used()).isGreaterThan(LIMIT / 100 * 60);
    assertThat(history("home/+")).hasSize(5_000);
  }

  @Test
  void aReaderThatIsAlwaysOneMessageBehindDoesNotHoldItsHistory() {
    Reader prompt = engine.setReader("", "home/#");
    publishToEach("home/", 100, 400, QoS.AT_MOST_ONCE);
    for (int round = 0; round < 200; round++) {
      for (int i = 0; i < 100; i++) {
        publish("home/" + i, 400, QoS.AT_MOST_ONCE);
        prompt.consumer.addCredit(1, 0);
        assertThat(prompt.poll(1)).extracting(Got::offset).containsExactly((long) round);
      }
    }
    assertThat(dropped()).isZero();
  }

  @Test
  void journaledHistoryThatLeavesMemoryCanStillBeRead() {
    for (int round = 0; round < 100; round++) {
      publishToEach("home/", 100, 400, QoS.AT_LEAST_ONCE);
    }
    assertThat(used()).isLessThan(LIMIT / 100 * 80);
    assertThat(history("home/7")).extracting(Got::offset).isEqualTo(offsets(0, 100));
  }

  private static List<Long> offsets(long from, long to) {
    return LongStream.range(from, to).boxed().toList();
  }

  @Test
  void aJournaledBacklogGivesWayBeforeAnybodyLosesAMessage() {
    Reader slow = engine.setReader("", "sensor");
    engine.setReader("offline", "camera/#").close();
    for (int round = 0; round < 50; round++) {
      publish("sensor", 20_000, QoS.AT_MOST_ONCE);
      publishToEach("camera/", 20, 10_000, QoS.AT_LEAST_ONCE);
    }
    assertThat(drain(slow)).hasSize(50);
    assertThat(drain(engine.setReader("offline"))).hasSize(1_000);
    assertThat(dropped()).isZero();
  }

  /** With five cameras each backlog exceeds its share, and so gives way from three quarters. */
  @ParameterizedTest
  @CsvSource({"5, 55", "10, 70", "20, 70"})
  void onlyTheSlowestReaderLosesMessagesAndOnlyItsOldest(int cameras, int keptPercent) {
    openWithLongHistory(true);
    Reader stalled = engine.setReader("", "camera/#");
    Reader slow = engine.setReader("", "sensor");
    Reader prompt = engine.setReader("", "camera/#");
    for (int round = 0; round < 100; round++) {
      publish("sensor", 2_000, QoS.AT_MOST_ONCE);
      for (int i = 0; i < 20 / cameras; i++) {
        publishToEach("camera/", cameras, 5_000, QoS.AT_MOST_ONCE);
      }
      assertThat(drain(prompt)).hasSize(20);
    }
    assertThat(drain(slow)).hasSize(100);
    List<Got> left = drain(stalled);
    assertThat(left.size() * 5_000).isGreaterThan(LIMIT / 100 * keptPercent);
    assertThat(dropped()).isEqualTo(2_000 - left.size());
  }

  @Test
  void forgottenSessionsWithMoreBacklogsThanASurveyKeepsGiveWay() {
    for (int i = 0; i < 3; i++) {
      engine.setReader("forgotten-" + i, "home/#").close();
    }
    Reader prompt = engine.setReader("", "home/#");
    for (int round = 0; round < 12; round++) {
      for (int room = 0; room < 15; room++) {
        publishToEach("home/" + room + "/", 20, 1_000, QoS.AT_MOST_ONCE);
        assertThat(drain(prompt)).hasSize(20);
      }
    }
    assertThat(dropped()).isPositive();
  }

  @Test
  void sessionsThatAcknowledgeNothingKeepNoPublisherOut() {
    List<Reader> stalled = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      stalled.add(engine.setReader("viewer-" + i, "camera/" + i + "/#"));
    }
    int[] got = new int[stalled.size()];
    for (int round = 0; round < 10; round++) {
      for (int i = 0; i < stalled.size(); i++) {
        publishToEach("camera/" + i + "/", 20, 20_000, QoS.AT_LEAST_ONCE);
        got[i] += stalled.get(i).poll().size();
      }
    }
    for (int i = 0; i < stalled.size(); i++) {
      stalled.get(i).close();
      assertThat(got[i]).isBetween(1, 199);
      assertThat(drain(engine.setReader("viewer-" + i))).hasSize(200);
    }
  }

  @Test
  void unackedMessagesOfAnOfflineSessionAreEvictedAndReturnInOrder() {
    Reader viewer = engine.setReader("viewer", "camera/#");
    List<Got> sent = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      publish("camera/" + i % 7, 10_000, QoS.AT_LEAST_ONCE);
      sent.addAll(viewer.poll());
    }
    viewer.ack(sent.remove(50));
    viewer.close();
    Reader slow = engine.setReader("", "sensor/#");
    for (int round = 0; round < 16; round++) {
      publishToEach("sensor/", 20, 10_000, QoS.AT_MOST_ONCE);
    }

    assertThat(engine.broker.memoryStats().heldBytes(Holder.UNACKNOWLEDGED)).isZero();
    assertThat(drain(slow)).hasSize(320);
    assertThat(drain(engine.setReader("viewer")))
        .extracting(one -> one.topic() + "@" + one.offset() + ":" + one.message().size())
        .isEqualTo(sent.stream().map(one -> one.topic() + "@" + one.offset() + ":10000").toList());
    assertThat(engine.broker.lag("", "viewer")).isZero();
    assertThat(dropped()).isZero();
  }

  /** Publishes to one-time topics until that is refused, or to this many; returns their number. */
  private int scan(int most) {
    for (int i = 0; i < most; i++) {
      try {
        publish("home/scanner/" + i + "/rssi", 10, QoS.AT_LEAST_ONCE);
        engine.time.advance(Duration.ofMillis(1));
      } catch (BlipException.QueueFull e) {
        return i;
      }
    }
    return most;
  }

  private void addDevice(String name) {
    engine.broker.table("sessions").put(name, Message.of(new byte[300]), Table.NOBODY);
    engine.setReader(name, "command/" + name + "/#");
    for (int i = 0; i < 5; i++) {
      Message value = Message.builder(new byte[400]).retained().build();
      engine.publish("home/" + name + "/" + i, value).confirmed();
    }
  }

  private List<Finding> findings() {
    return engine.broker.explainer().broker().findings();
  }

  @Test
  void oneTimeTopicsAreRefusedBeforeANewDevice() {
    int topics = scan(100_000);
    assertThat(engine.broker.budget().state().usedBytes())
        .isBetween(LIMIT / 2 / 100 * 96L, LIMIT / 2L);
    addDevice("lamp");
    assertThat(findings())
        .filteredOn(one -> one.code().equals("state-full"))
        .singleElement()
        .satisfies(one -> assertThat(one.why()).contains("home/scanner/+"));
    assertThat(engine.broker.memoryStats().refusedState()).isOne();

    restart();
    addDevice("fan");
    assertThat(engine.broker.stats().topics()).isEqualTo(topics + 10);
    assertThat(history("home/scanner/0/rssi")).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unreadTopicsAreGivenUpOnlyIfThatIsAllowed(boolean journaled) {
    BrokerConfig evicting = CONFIG.withEvictUnreadTopics(true);
    engine = journaled ? Engine.on(evicting, new MemoryLog()) : Engine.inMemory(evicting);
    addDevice("lamp");
    engine.reader("jobs", SubscribeOptions.group("g")).close();
    publish("jobs", 10, QoS.AT_LEAST_ONCE);

    assertThat(scan(20_000)).isEqualTo(20_000);

    assertThat(engine.broker.stats().drops().unread())
        .isPositive()
        .isEqualTo(20_006 - engine.broker.stats().topics());
    assertThat(history("home/scanner/0/rssi")).isEmpty();
    assertThat(history("home/scanner/19990/rssi")).hasSize(1);
    assertThat(history("home/lamp/+")).hasSize(5);
    assertThat(drain(engine.reader("jobs", SubscribeOptions.group("g")))).hasSize(1);
    assertThat(engine.broker.memoryStats().refusedState()).isZero();
  }

  @Test
  void explainSaysFullOnlyAfterARefusalAndNamesTheHolder() {
    open(false);
    engine.setReader("collector", "orders/#").close();
    int sent = 0;
    while (used() < LIMIT - 20_000) {
      publish("orders/" + sent++ % 10, 10_000, QoS.AT_LEAST_ONCE);
    }
    assertThat(findings())
        .extracting(Finding::code)
        .contains("memory-short")
        .doesNotContain("memory-full");

    while (engine.publish("orders/0", Message.of(new byte[10_000])).refusal == null) {
      assertThat(engine.broker.memoryStats().refusedMessages()).isZero();
    }
    assertThat(engine.broker.memoryStats().refusedMessages()).isOne();
    assertThat(findings())
        .filteredOn(one -> one.code().equals("memory-full"))
        .singleElement()
        .satisfies(one -> assertThat(one.why()).contains("MQTT session collector has not read"));

    engine.advance(Duration.ofMinutes(2));
    assertThat(findings()).extracting(Finding::code).doesNotContain("memory-full");
  }

  @Test
  void delayedMessagesLeaveRoomForOtherQueues() {
    Reader worker = engine.reader("other", SubscribeOptions.group("g"));
    Message later =
        Message.builder(new byte[1_000]).qos(QoS.AT_MOST_ONCE).delay(Duration.ofDays(1)).build();
    while (engine.publish("later", later).refusal == null) {
      assertThat(used()).isLessThan(LIMIT);
    }
    assertThat(engine.broker.memoryStats().heldBytes(Holder.DELAYED))
        .isGreaterThan(LIMIT / 100 * 96);

    for (int i = 0; i < 100; i++) {
      publish("other", 10_000, QoS.AT_LEAST_ONCE);
    }
    assertThat(drain(worker)).hasSize(100);
  }

  @Test
  void aBacklogThatCannotGiveWayIsRefusedWhileAPromptReaderIsServed() {
    open(false);
    engine.reader("orders", SubscribeOptions.group("absent")).close();
    Reader prompt = engine.setReader("", "light");
    publish("light", 1, QoS.AT_MOST_ONCE);
    drain(prompt);
    Message order = Message.of(new byte[1_000]);
    while (engine.publish("orders", order).refusal == null) {
      assertThat(used()).isLessThanOrEqualTo(LIMIT);
    }

    for (int i = 0; i < 500; i++) {
      publish("light", 2_000, QoS.AT_MOST_ONCE);
      assertThat(engine.publish("orders", Message.of(new byte[2_000])).refusal)
          .isEqualTo(ErrorCode.QUEUE_FULL);
      assertThat(drain(prompt)).hasSize(1);
    }
  }

  @Test
  void explainSaysWhatIsRefusedAndNamesTheCrowdAfterARestart() {
    addDevice("lamp");
    int topics = scan(100_000);
    assertThat(findings())
        .extracting(Finding::title)
        .contains(
            "Memory for state is nearly full, and new topics or large subscriptions are refused");

    restart();
    assertThat(findings())
        .filteredOn(one -> one.code().equals("state-short"))
        .singleElement()
        .satisfies(one ->
            assertThat(one.why())
                .contains("There are %,d topics like home/scanner/+".formatted(topics)));

    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 10_000; i++) {
                engine.setReader("device-" + i);
              }
            })
        .isInstanceOf(BlipException.QueueFull.class);
    assertThat(findings())
        .extracting(Finding::title)
        .contains("Memory for state is full, and new topics, groups and sessions are refused");
  }

  @Test
  void explainNamesAClientWithoutASessionByItsId() {
    Reader viewer = engine.setReader("", "camera/#");
    viewer.consumer.workerName("viewer");
    publish("camera/door", 20_000, QoS.AT_LEAST_ONCE);
    viewer.poll();
    assertThat(engine.broker.explainer().memory().findings())
        .extracting(Finding::title)
        .anyMatch(title -> title.startsWith("MQTT client viewer holds"));
  }

  @Test
  void messagesCountAsHistoryOnlyOnceTheJournalHasThem() {
    engine.send("t", Message.of(new byte[10_000]));
    assertThat(engine.broker.memoryStats().heldBytes(Holder.HISTORY)).isZero();
    engine.settle();
    assertThat(engine.broker.memoryStats().heldBytes(Holder.HISTORY)).isGreaterThan(10_000);
  }
}
