package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.topic.memory.StateBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A topic for each order, and a subscriber that hangs. The memory holds 1,400 awake topics. */
final class StalledReadersTest {
  private static final String ALL = "orders/#";
  private static final int ORDERS = 2_000;
  private static final int INVOICES = 300;

  private final Engine engine = Engine.on(BrokerConfig.defaults(4 << 20), new MemoryLog());
  private final Engine.Reader worker = engine.reader(ALL, SubscribeOptions.group("shipping"));
  private int orders;

  @BeforeEach
  void handleInvoices() {
    Engine.Reader billing = engine.reader("invoices/#", SubscribeOptions.group("billing"));
    for (int i = 0; i < INVOICES; i++) {
      engine.publish("invoices/" + i, "invoice").confirmed();
      work(billing);
    }
  }

  private static void work(Engine.Reader reader) {
    List<Engine.Got> got = reader.poll();
    reader.ackAll(got);
    reader.consumer.addCredit(got.size(), 0);
  }

  private void order(int count, QoS qos) {
    for (int i = 0; i < count; i++) {
      Message order = Message.builder("" + orders).qos(qos).build();
      engine.publish("orders/" + orders++, order).confirmed();
      work(worker);
    }
  }

  private void assertThatNobodyElseHasPaid() {
    engine.reader(ALL, SubscribeOptions.group("audit")).close();
    assertThat(engine.broker.topics("invoices/", "", INVOICES).size()).isEqualTo(INVOICES);
    engine.broker.checkInvariants();
  }

  private long dropped() {
    return engine.services().tally().drops().memory();
  }

  private List<String> readAll(Page page) {
    List<String> all = new ArrayList<>();
    for (int empty = 0; empty < 3; ) {
      empty = all.addAll(page.read()) ? 0 : empty + 1;
      engine.advance(Duration.ofMillis(5));
    }
    return all;
  }

  private static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(String::valueOf).toList();
  }

  /** A subscriber of a filter, which is told of no gaps, as in MQTT. */
  private ConsumerState session(QoS qos) {
    return engine
        .broker
        .access(LocalCaller.BROKER)
        .subscribeToFilter(ALL, SubscribeOptions.unnamed().withQos(qos), () -> {});
  }

  @ParameterizedTest
  @CsvSource({"AT_LEAST_ONCE,true", "AT_LEAST_ONCE,false", "AT_MOST_ONCE,true"})
  void aSubscriberLosesItsOldestMessagesAndIsTold(QoS qos, boolean inTail) {
    SubscribeOptions options =
        SubscribeOptions.unnamed().from(inTail ? StartPosition.latest() : StartPosition.earliest());
    Page page = new Page(options, ALL).connect(engine);

    order(ORDERS, qos);

    List<String> events = readAll(page);
    int lost = ORDERS - (events.size() - 1);
    assertThat(lost).isBetween(1, ORDERS - 700).isEqualTo(dropped());
    assertThat(String.join(" ", events))
        .isEqualTo("GAP " + String.join(" ", numbers(lost, ORDERS)));
    assertThatNobodyElseHasPaid();
    if (qos == QoS.AT_LEAST_ONCE) {
      assertThat(engine.broker.lag(ALL, "audit")).isEqualTo(ORDERS);
    }
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void aSubscriberThatCannotBeToldOfAGapIsEnded(QoS qos) {
    ConsumerState session = session(qos);

    order(ORDERS, QoS.AT_LEAST_ONCE);

    assertThatNobodyElseHasPaid();
    assertThat(session.ended()).containsInstanceOf(BlipException.QueueFull.class);
    assertThat(dropped()).isGreaterThan(700);
  }

  @Test
  @Tag("slow")
  void aSubscriberThatHangsAfterItsReplayKeepsNoOrderOut() {
    order(ORDERS, QoS.AT_LEAST_ONCE);
    Page page =
        new Page(SubscribeOptions.unnamed().from(StartPosition.earliest()), ALL).connect(engine);
    assertThat(readAll(page)).isEqualTo(numbers(0, ORDERS));

    order(8 * ORDERS, QoS.AT_LEAST_ONCE);

    List<String> events = readAll(page);
    assertThat(events).startsWith("GAP");
    assertThat(events.subList(1, events.size()))
        .isEqualTo(numbers(orders - (events.size() - 1), orders));
  }

  @Test
  void aSubscriberIsToldOfSkippedMessagesThatAreOnlyInTheJournal() {
    Page page =
        new Page(SubscribeOptions.unnamed().from(StartPosition.earliest()), ALL).connect(engine);

    while (dropped() == 0) {
      engine.publish("orders/" + orders++, "x".repeat(8 << 10)).confirmed();
      work(worker);
    }

    assertThat(page.read(1)).startsWith("GAP");
  }

  @Test
  void itOnlyLosesMessagesThatWerePublishedAtQos0() {
    ConsumerState session = session(QoS.AT_LEAST_ONCE);

    order(ORDERS, QoS.AT_MOST_ONCE);

    assertThat(session.ended()).isEmpty();
    assertThat(dropped() + session.subscription().lag()).isEqualTo(ORDERS);
    assertThatNobodyElseHasPaid();
  }

  @Test
  void aSubscriberThatTakesEverythingAndSettlesNothingIsEnded() {
    ConsumerState session = session(QoS.AT_LEAST_ONCE);
    session.addCredit(ORDERS, 0);

    for (int i = 0; i < ORDERS; i++) {
      order(1, QoS.AT_LEAST_ONCE);
      session.poll((_, _, _, _, _) -> true, 1);
    }

    assertThatNobodyElseHasPaid();
    assertThat(session.ended()).containsInstanceOf(BlipException.QueueFull.class);
  }

  @Test
  void slowSubscribersBesideItLoseNothing() {
    var _ = new Page(SubscribeOptions.unnamed(), ALL).connect(engine);
    Page slow = new Page(SubscribeOptions.unnamed(), ALL).connect(engine);
    Page elsewhere = new Page(SubscribeOptions.unnamed(), "alarms/#").connect(engine);
    numbers(0, 50).forEach(alarm -> engine.publish("alarms/" + alarm, alarm).confirmed());

    List<String> got = new ArrayList<>();
    while (orders < ORDERS) {
      order(250, QoS.AT_LEAST_ONCE);
      got.addAll(slow.read());
    }

    assertThatNobodyElseHasPaid();
    assertThat(got).isEqualTo(numbers(0, ORDERS));
    assertThat(readAll(elsewhere)).isEqualTo(numbers(0, 50));
  }

  @Test
  void newGroupsFindRoomOneAfterTheOther() {
    var _ = new Page(SubscribeOptions.unnamed(), ALL).connect(engine);
    order(ORDERS, QoS.AT_LEAST_ONCE);

    engine.reader(ALL, SubscribeOptions.group("billing")).close();
    engine.reader(ALL, SubscribeOptions.group("fraud")).close();

    assertThatNobodyElseHasPaid();
  }

  @Test
  void manySubscribersThatEachKeepFewTopicsGiveWayToo() {
    List<Page> pages =
        IntStream.range(0, 10)
            .mapToObj(shop -> new Page(SubscribeOptions.unnamed(), "orders/" + shop + "/#"))
            .map(page -> page.connect(engine))
            .toList();

    for (int i = 0; i < ORDERS; i++) {
      engine.publish("orders/" + i % 10 + "/" + i, "order").confirmed();
      work(worker);
    }

    assertThatNobodyElseHasPaid();
    assertThat(pages).allSatisfy(page -> assertThat(readAll(page)).containsOnlyOnce("GAP"));
  }

  @Test
  void aShorterBacklogGivesWayOnlyIfTheStateIsFull() {
    Page page = new Page(SubscribeOptions.unnamed(), ALL).connect(engine);
    order(320, QoS.AT_LEAST_ONCE);
    TopicOptions huge = TopicOptions.defaults().withPartitions(TopicOptions.MAX_PARTITIONS);
    StateBudget state = engine.broker.budget().state();
    state.take(state.limitBytes() * 3 / 4 - state.usedBytes());
    assertThatThrownBy(() -> engine.broker.admin().create("huge", huge))
        .isInstanceOf(BlipException.QueueFull.class);
    assertThat(dropped()).isZero();
    engine.advance(Duration.ofMillis(200));

    state.take(state.limitBytes() - state.usedBytes());
    order(1, QoS.AT_LEAST_ONCE);

    assertThat(readAll(page)).startsWith("GAP").hasSizeGreaterThan(256);
  }
}
