package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Packing the history saves memory, and changes nothing that a subscriber can see. */
final class PackedHistoryTest {
  private static final SubscribeOptions LATE = SubscribeOptions.group("late").withPrefetch(2_000);
  private static final Duration ROUND = Duration.ofSeconds(1);

  private static Engine packing(boolean journaled) {
    Engine engine = journaled ? Engine.journaled() : Engine.inMemory();
    engine.broker.enableHistoryPacking();
    return engine;
  }

  private static List<Message> numbered(int count) {
    return IntStream.range(0, count).mapToObj(i -> Engine.qos0("m" + i)).toList();
  }

  private static void publishSlowly(Engine engine, List<Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      engine.publish("t", messages.get(i)).confirmed();
      if (i % 10 == 9) {
        engine.advance(ROUND);
      }
    }
  }

  private static List<Message> readAll(Engine.Reader reader) {
    List<Message> messages = new ArrayList<>();
    for (var got = reader.poll(); !got.isEmpty(); got = reader.poll()) {
      got.forEach(one -> messages.add(one.message()));
      reader.ackAll(got);
    }
    return messages;
  }

  private static List<Object> fields(Message message) {
    List<Object> fields = new ArrayList<>();
    message.headers().forEach(fields::add);
    fields.addAll(
        List.of(HexFormat.of().formatHex(message.payload()), message.key(), message.qos()));
    fields.addAll(List.of(message.ttlMillis(), message.createdMillis(), message.memoryBytes()));
    return fields;
  }

  /** Returns messages in runs, each of which differs from the previous run in one property. */
  private static List<Message> varied(Random random, long nowMillis) {
    List<Message> messages = new ArrayList<>();
    boolean[] has = new boolean[6];
    for (int i = 0; i < 1_000; i++) {
      has[random.nextInt(has.length)] ^= random.nextInt(4) == 0;
      byte[] array = new byte[1_030];
      random.nextBytes(array);
      int size = random.nextInt(10) == 0 ? 1_023 + random.nextInt(3) : random.nextInt(20);
      Message.Builder message =
          Message.builder(array, random.nextInt(5), size)
              .qos(has[0] ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE)
              .key(has[1] ? "key" : null)
              .ttlMillis(has[2] ? 3_600_000 : 0)
              .createdMillis(nowMillis - random.nextInt(1_000));
      if (has[3]) {
        (has[4] ? List.of("a", "b") : List.of("b", "a"))
            .forEach(name -> message.header(name, String.valueOf(has[5])));
      }
      messages.add(message.build());
    }
    return messages;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLateSubscriberGetsEveryFieldOfEveryMessage(boolean journaled) {
    Engine engine = packing(journaled);
    List<Message> sent = varied(new Random(7), engine.broker.clock().millis());
    publishSlowly(engine, sent);

    List<Message> received = readAll(engine.reader("t", LATE));

    assertThat(received)
        .map(PackedHistoryTest::fields)
        .isEqualTo(sent.stream().map(PackedHistoryTest::fields).toList());
    assertThat(received).filteredOn(sent::contains).as("not packed").hasSizeLessThan(300);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theHistoryKeepsItsLengthAndLittleMore(boolean journaled) {
    Engine engine = packing(journaled);
    List<Message> sent = numbered(1_600);
    publishSlowly(engine, sent);

    Partition partition = engine.topics().require("t").partitions().getFirst();
    assertThat(partition.isInMemory(1_600 - 1_024 - 64)).isFalse();
    assertThat(engine.reader("t", LATE).texts())
        .isEqualTo(sent.stream().skip(1_600 - 1_024).map(Message::text).toList());
  }

  @Test
  void thePublishedObjectsLeaveTheHeap() {
    Engine engine = packing(true);
    List<Message> sent = new ArrayList<>(numbered(10));
    var fifth = new WeakReference<>(sent.get(4));
    publishSlowly(engine, sent);
    sent.clear();

    await()
        .until(() -> {
          System.gc();
          return fifth.refersTo(null);
        });
    assertThat(engine.reader("t", LATE).texts()).hasSize(10).element(4).isEqualTo("m4");
  }

  @Test
  void packedMessagesStillExpire() {
    Engine engine = packing(false);
    publishSlowly(
        engine,
        numbered(20).stream().map(one -> one.toBuilder().ttlMillis(2_500).build()).toList());
    engine.advance(ROUND);

    assertThat(engine.reader("t", LATE).texts()).hasSize(10).startsWith("m10");
  }

  @Test
  void packingContinuesAfterAPurge() {
    Engine engine = packing(true);
    publishSlowly(engine, numbered(25));
    engine.broker.admin().purge("t");
    List<Message> sent = numbered(10);
    publishSlowly(engine, sent);

    assertThat(readAll(engine.reader("t", LATE)))
        .doesNotContainAnyElementsOf(sent)
        .map(Message::text)
        .isEqualTo(sent.stream().map(Message::text).toList());
  }

  @Test
  void unreadMessagesAreNotPacked() {
    Engine engine = packing(false);
    var reader = engine.reader("t", LATE);
    List<Message> sent = numbered(30);
    publishSlowly(engine, sent);

    assertThat(readAll(reader)).isEqualTo(sent);
  }

  /** Publishes while the clock stands still, with 70 messages to another topic after each. */
  private static void publishAmongOthers(Engine engine, List<Message> messages) {
    for (Message message : messages) {
      engine.publish("t", message).confirmed();
      numbered(70).forEach(other -> engine.publish("other", other));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneOfManyBusyTopicsIsPackedBetweenTwoRounds(boolean journaled) {
    Engine engine = packing(journaled);
    List<Message> sent = varied(new Random(7), engine.broker.clock().millis());
    publishAmongOthers(engine, sent);

    assertThat(readAll(engine.reader("t", LATE))).filteredOn(sent::contains).hasSizeLessThan(300);
    for (int i = 0; i < 6; i++) {
      engine.advance(ROUND);
    }
    assertThat(readAll(engine.reader("t", SubscribeOptions.group("later"))))
        .map(PackedHistoryTest::fields)
        .isEqualTo(sent.stream().map(PackedHistoryTest::fields).toList());
  }

  @Test
  void publishersPackNeitherUnreadMessagesNorALoneTopic() {
    Engine engine = packing(false);
    var reader = engine.reader("t", LATE);
    List<Message> sent = numbered(100);
    publishAmongOthers(engine, sent);
    sent.forEach(message -> engine.publish("lone", message));

    assertThat(readAll(reader)).isEqualTo(sent);
    assertThat(readAll(engine.reader("lone", LATE))).isEqualTo(sent);
  }

  @Test
  void anEmbeddedBrokerKeepsTheObjectsOfBusyTopicsToo() {
    Engine engine = Engine.inMemory();
    List<Message> sent = numbered(100);
    publishAmongOthers(engine, sent);

    assertThat(readAll(engine.reader("t", LATE))).isEqualTo(sent);
  }

  @Test
  void anEmbeddedBrokerKeepsThePublishedObjects() {
    Engine engine = Engine.inMemory();
    List<Message> sent = numbered(30);
    publishSlowly(engine, sent);

    assertThat(readAll(engine.reader("t", LATE))).isEqualTo(sent);
  }
}
