package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cursor without a message in flight takes little memory, and forgets nothing. */
final class SleepingCursorsTest {
  private static final int TOPICS = 1_000;
  private static final int READERS = 10;
  private static final int LIMIT = 8 << 20;
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g").withPrefetch(TOPICS);

  private Engine engine = Engine.inMemory();

  @ParameterizedTest
  @ValueSource(strings = {"subscriber", "group", "session"})
  @Tag("slow")
  void theChargeIsNearTheRealSizeAsleepAndAwake(String kind) throws JMException {
    createTopics();
    List<Engine.Reader> readers = new ArrayList<>(List.of(reader(kind, -1)));
    publishAndRead(readers);
    long heap = liveBytes();
    long charged = budget().usedBytes();
    for (int i = 0; i < READERS; i++) {
      readers.add(reader(kind, i));
    }
    publishAndRead(readers);

    long asleep = liveBytes() - heap;
    // Objects are larger here than with the launcher's compact headers.
    assertThat(asleep / (READERS * TOPICS)).isBetween(140L, 240L);
    assertThat((budget().usedBytes() - charged) / (READERS * TOPICS)).isBetween(200L, 205L);

    heap = liveBytes();
    List<CursorParts> parts = new ArrayList<>(READERS * TOPICS);
    for (Engine.Reader reader : readers.subList(0, READERS)) {
      Subscription one = reader.consumer.subscription();
      one.lock.run(() -> one.cursors.visitAll(cursor -> parts.add(cursor.parts())));
    }
    long awake = liveBytes() - heap;
    assertThat(awake / parts.size()).isCloseTo(CursorParts.BYTES, withinPercentage(20));
    readers.forEach(Engine.Reader::close);
  }

  @Test
  void anAwakeCursorIsChargedUntilItSleepsOrEnds() {
    engine.broker.admin().create("t/0", TopicOptions.defaults());
    long empty = budget().usedBytes();
    Engine.Reader reader = engine.reader("t/+", SubscribeOptions.unnamed());
    long asleep = budget().usedBytes();
    Subscription subscription = reader.consumer.subscription();
    Runnable wake = () -> subscription.lock.run(subscription.cursors().getFirst()::parts);

    wake.run();
    assertThat(budget().usedBytes()).isEqualTo(asleep + CursorParts.BYTES);
    rest();
    assertThat(budget().usedBytes()).isEqualTo(asleep);
    wake.run();
    reader.close();
    assertThat(budget().usedBytes()).isEqualTo(empty);
  }

  @Test
  void aCursorThatIsPolledOrHoldsAMessageStaysAwake() {
    Engine.Reader reader = engine.reader("t/+", GROUP);
    engine.publish("t/0", "a");
    Engine.Got held = reader.poll().getFirst();
    rest();
    assertThat(awake(reader)).isOne();

    reader.ack(held);
    engine.publish("t/0", "b");
    reader.ackAll(reader.poll());
    engine.advance(Duration.ofSeconds(1));
    assertThat(awake(reader)).isOne();
    engine.advance(Duration.ofSeconds(1));
    assertThat(awake(reader)).isZero();
  }

  @Test
  void aBurstOnAllTopicsWakesFewCursorsAtOnce() {
    engine = Engine.inMemory(BrokerConfig.defaults(LIMIT));
    createTopics();
    Engine.Reader reader = engine.setReader("", "t/#");
    reader.consumer.addCredit(TOPICS, 0);
    topics().forEach(topic -> engine.publish(topic, Engine.qos0(topic)).confirmed());
    assertThat(awake(reader)).isLessThan(TOPICS / 4);
    assertThat(reader.consumer.subscription().lag()).isEqualTo(TOPICS);

    List<String> texts = new ArrayList<>();
    reader.consumer.poll(
        (cursor, offset, attempt, qos, message) -> {
          assertThat(awake(reader)).isLessThan(TOPICS / 4);
          return texts.add(message.text());
        },
        TOPICS);
    assertThat(texts).isEqualTo(topics());
  }

  @Test
  void aSubscribersPollWakesFewCursorsAtOnce() {
    engine = Engine.inMemory(BrokerConfig.defaults(LIMIT));
    createTopics();
    SubscribeOptions options = SubscribeOptions.unnamed();
    Engine.Reader reader = engine.reader("t/#", options);
    SubscriberState subscriber = SubscriberState.of(reader.consumer, options, true);
    reader.consumer.addCredit(TOPICS, 0);
    topics().forEach(topic -> engine.publish(topic, Engine.qos0(topic)).confirmed());

    List<String> texts = new ArrayList<>();
    subscriber.poll(
        (cursor, offset, attempt, qos, message) -> {
          assertThat(awake(reader)).isLessThan(TOPICS / 4);
          return texts.add(message.text());
        },
        gap -> texts.add("gap"),
        TOPICS,
        false);
    assertThat(texts).isEqualTo(topics());
  }

  @Test
  void cursorsWakeAndDeliverWhenMemoryIsFull() {
    engine = Engine.inMemory(BrokerConfig.defaults(LIMIT));
    createTopics();
    Engine.Reader reader = engine.reader("t/+", GROUP);
    topics().forEach(topic -> engine.publish(topic, topic).confirmed());
    rest();
    budget().take(LIMIT + LIMIT / 4 - budget().usedBytes());

    List<String> texts = new ArrayList<>();
    for (int round = 0; round < TOPICS && texts.size() < TOPICS; round++) {
      List<Engine.Got> got = reader.poll();
      assertThat(got).as("each keeps a cursor awake").hasSizeLessThan(100);
      got.forEach(one -> texts.add(one.text()));
      reader.ackAll(got);
      engine.advance(Duration.ofSeconds(1));
    }
    assertThat(texts).containsExactlyInAnyOrderElementsOf(topics());
  }

  @Test
  void anAbsentReadersCursorsSleepWithUnreadMessagesAlsoThroughARestart() {
    var config = BrokerConfig.defaults(LIMIT);
    engine = Engine.on(config, new MemoryLog());
    createTopics();
    engine.setReader("phone", "t/#").close();
    topics().forEach(topic -> engine.publish(topic, topic).confirmed());
    rest();
    assertThat(awake(subscription())).isZero();

    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
      assertThat(awake(subscription())).isZero();
    }
    engine = Engine.on(config, Objects.requireNonNull(engine.log).crashAfterCheckpoint());
    assertThat(awake(subscription())).isLessThan(TOPICS / 4);
    rest();
    assertThat(awake(subscription())).isZero();
    assertThat(subscription().lag()).isEqualTo(TOPICS);

    Engine.Reader phone = engine.setReader("phone");
    phone.consumer.addCredit(TOPICS, 0);
    List<String> texts = new ArrayList<>();
    for (int round = 0; round < TOPICS && texts.size() < TOPICS; round++) {
      texts.addAll(phone.texts());
    }
    assertThat(texts).isEqualTo(topics());
  }

  @ParameterizedTest(name = "{0} messages")
  @ValueSource(ints = {4, 400})
  void figuresAndOutcomesOutlastSleepAndRestart(int messages) {
    engine = Engine.journaled();
    Engine.Reader reader = engine.reader("t/+", GROUP.withFilter("key == 'wanted'"));
    for (int i = 0; i < messages; i++) {
      engine.publish("t/0", Engine.keyed(i % 2 == 0 ? "wanted" : "other", "m"));
      reader.ackAll(reader.poll());
      rest();
      assertThat(awake(reader)).isZero();
    }
    engine.publish("t/0", Engine.keyed("wanted", "unread"));
    rest();

    SubscriptionStats stats =
        new SubscriptionReport(subscription()).stats(engine.broker.topic("t/0"));
    assertThat(List.of(stats.delivered(), stats.acknowledged(), stats.lag()))
        .containsExactly(messages / 2L, messages / 2L, 1L);
    assertThat(stats.positions()).extracting(Position::committed).containsExactly((long) messages);
    assertOddOffsetsWereFiltered(messages);

    engine = engine.restart();
    rest();
    assertOddOffsetsWereFiltered(messages);
    assertThat(engine.reader("t/+", GROUP.withFilter("key == 'wanted'")).texts())
        .containsExactly("unread");
  }

  @Test
  void aSleepingCursorRemembersWhatIsSettledAheadAndWhereItWasSent() {
    engine = Engine.journaled();
    Engine.Reader reader = engine.reader("t/+", GROUP);
    for (int i = 0; i < 4; i++) {
      engine.publish("t/0", Message.builder("m" + i).createdMillis(1_000L * (i + 1)).build());
    }
    subscription().positions().discard(engine.broker.topic("t/0").partitions().getFirst(), 1, 3);
    rest();
    assertThat(awake(reader)).isZero();
    assertThat(subscription().lag()).isEqualTo(2);
    List<Engine.Got> got = reader.poll();
    assertThat(got).extracting(Engine.Got::text).containsExactly("m0", "m3");
    reader.ackAll(got);

    rest();
    reader.consumer.seek(new StartPosition.Time(Instant.ofEpochMilli(3_000)));
    rest();
    assertThat(awake(reader)).isZero();
    assertThat(reader.texts()).containsExactly("m2", "m3");
  }

  private void assertOddOffsetsWereFiltered(int messages) {
    Subscription group = subscription();
    group.lock.run(() -> {
      for (int i = 0; i < messages; i++) {
        assertThat(group.cursors().getFirst().whyPassedOver(i))
            .isEqualTo(i % 2 == 0 ? null : Outcome.FILTERED);
      }
    });
  }

  private Engine.Reader reader(String kind, int number) {
    Engine.Reader reader =
        switch (kind) {
          case "subscriber" -> engine.reader("t/+", SubscribeOptions.unnamed());
          case "group" -> engine.reader("t/+", SubscribeOptions.group("g" + (number + 1)));
          default -> engine.setReader("s" + number, "t/#");
        };
    reader.consumer.addCredit(10 * TOPICS, 0);
    return reader;
  }

  /** Passes one message of each topic to all readers, and then deletes it. */
  private void publishAndRead(List<Engine.Reader> readers) {
    topics().forEach(topic -> engine.publish(topic, "m").confirmed());
    readers.forEach(reader -> reader.ackAll(reader.poll()));
    topics().forEach(engine.broker.admin()::purge);
    rest();
  }

  private static List<String> topics() {
    return IntStream.range(0, TOPICS).mapToObj(i -> "t/" + i).toList();
  }

  private void createTopics() {
    topics().forEach(topic -> engine.broker.admin().create(topic, TopicOptions.defaults()));
  }

  private void rest() {
    for (int i = 0; i < 3; i++) {
      engine.advance(Duration.ofSeconds(1));
    }
  }

  private MemoryBudget budget() {
    return engine.broker.budget();
  }

  private Subscription subscription() {
    return engine.broker.readers("t/0").iterator().next();
  }

  private static int awake(Engine.Reader reader) {
    return awake(reader.consumer.subscription());
  }

  private static int awake(Subscription subscription) {
    return subscription.cursors.awake.all().size();
  }

  /** Uses a class histogram, because the used heap includes dead space even after a collection. */
  private static long liveBytes() throws JMException {
    Object histogram =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    // The collector leaves some dead space as filler objects.
    return histogram
        .toString()
        .lines()
        .filter(row -> row.contains(": ") && !row.contains("vm.Filler"))
        .mapToLong(row -> Long.parseLong(row.strip().split(" +", -1)[2]))
        .sum();
  }
}
