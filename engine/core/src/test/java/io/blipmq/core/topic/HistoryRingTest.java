package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The small messages of many busy topics live in one ring, and no reader can tell. Each payload
 * names its topic and offset.
 */
final class HistoryRingTest {
  private static final int TOPICS = 70;
  private static final int RING_BYTES = 4 << 20;
  private static final Retention KEEP_ALL = Retention.ofMessages(1_000);
  private static final Duration ROUND = Duration.ofSeconds(1);

  private final MemoryLog log = new MemoryLog();
  private Engine engine =
      withRing(Engine.on(BrokerConfig.defaults(128 << 20).withHistoryBytes(64 << 20), log));
  private QoS qos = QoS.AT_MOST_ONCE;
  private long end;

  private static Engine withRing(Engine engine) {
    engine.broker.historyRing().limit(RING_BYTES);
    // The ring is used only once there is some history.
    engine.publish("earlier", Message.of(new byte[2 << 20])).confirmed();
    engine.advance(ROUND);
    return engine;
  }

  @AfterEach
  void theEngineIsConsistent() {
    engine.broker.checkInvariants();
  }

  private String text(String topic, long offset) {
    return topic + " " + offset + " " + "x".repeat((int) (offset * 37 % 400));
  }

  private List<String> texts(String topic, long from, long to) {
    return LongStream.range(from, to).mapToObj(offset -> text(topic, offset)).toList();
  }

  private Message message(String topic, long offset) {
    return Message.builder(text(topic, offset)).qos(qos).build();
  }

  /** Publishes to all topics in turn. */
  private void flood(int messages) {
    for (int i = 0; i < messages; i++, end++) {
      for (int topic = 0; topic < TOPICS; topic++) {
        engine.send("t/" + topic, message("t/" + topic, end));
      }
      engine.settle();
    }
  }

  private Partition partition(String topic) {
    return engine.topics().require(topic).partitions().getFirst();
  }

  private HistoryRing ring() {
    return engine.services().historyRing();
  }

  /** Returns whether a message is in the ring: each reading is a new object. */
  private boolean isCopy(String topic, long offset) {
    Chunk chunk = Objects.requireNonNull(partition(topic).resume(offset).chunk());
    return List.of(chunk.message(offset)).indexOf(chunk.message(offset)) < 0;
  }

  private List<String> scan(String topic) {
    List<String> texts = new ArrayList<>();
    Partition partition = partition(topic);
    MessageScan.run(partition, partition.firstKept(), end, (_, one) -> texts.add(one.text()));
    return texts;
  }

  private static List<Engine.Got> readAll(Engine.Reader reader) {
    List<Engine.Got> all = new ArrayList<>();
    for (var got = reader.poll(); !got.isEmpty(); got = reader.poll()) {
      all.addAll(got);
      reader.ackAll(got);
      reader.consumer.addCredit(got.size(), 0);
    }
    return all;
  }

  private void passRounds(int rounds) {
    for (int i = 0; i < rounds * 100; i++) {
      engine.advance(ROUND.dividedBy(100));
    }
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void lateAndSlowReadersGetTheirOwnMessagesWhilePagesAreRecycled(QoS level) {
    qos = level;
    var slow = engine.reader("t/1", SubscribeOptions.group("slow"));
    var wide = engine.reader("t/+", SubscribeOptions.unnamed());
    int unread = TOPICS * 1_600;
    for (int i = 0; i < 16; i++) {
      flood(100);
      for (Engine.Got got : readAll(wide)) {
        assertThat(got.text()).isEqualTo(text(got.topic(), got.offset()));
        unread--;
      }
    }

    assertThat(unread).isZero();
    assertThat(ring().recycledPages()).isPositive();
    assertThat(readAll(slow)).map(Engine.Got::text).isEqualTo(texts("t/1", 0, end));
    long first = level == QoS.AT_MOST_ONCE ? partition("t/2").firstKept() : 0;
    assertThat(readAll(engine.reader("t/2", SubscribeOptions.group("late"))))
        .map(Engine.Got::text)
        .isEqualTo(texts("t/2", first, end));
    assertThat(scan("t/3")).isEqualTo(texts("t/3", first, end));
    assertThat(isCopy("t/3", end - 1)).isTrue();
  }

  @Test
  void aReaderThatAnnouncesNothingFinishesAChunkThatIsCutOffMeanwhile() {
    qos = QoS.AT_LEAST_ONCE;
    flood(400);
    List<String> seen = new ArrayList<>();
    MessageScan.run(
        partition("t/0"),
        100,
        400,
        (offset, message) -> {
          if (offset == 101) {
            flood(2_000);
          }
          return seen.add(message.text());
        });

    assertThat(partition("t/0").isInMemory(399)).isFalse();
    assertThat(seen).isEqualTo(texts("t/0", 100, 400));
  }

  @Test
  void aRetryFindsItsMessage() {
    qos = QoS.AT_LEAST_ONCE;
    flood(400);
    var worker = engine.reader("t/0", SubscribeOptions.group("g").withPrefetch(2_000));
    for (Engine.Got got : worker.poll()) {
      worker.nack(got, 8_000);
    }
    flood(10);
    worker.ackAll(worker.poll());
    engine.advance(Duration.ofSeconds(10));

    assertThat(readAll(worker)).map(Engine.Got::text).isEqualTo(texts("t/0", 0, 400));
  }

  @Test
  void theHistoryIsAsLongAsWithoutTheRing() {
    List<Long> kept = new ArrayList<>();
    for (int ringBytes : new int[] {0, 1 << 20, 8 << 20}) {
      engine = Engine.inMemory(BrokerConfig.defaults(64 << 20));
      engine.broker.historyRing().limit(ringBytes);
      end = 0;
      flood(1_200);

      assertThat(hasCopies("t/0")).isEqualTo(ringBytes > 0);
      assertThat(ring().bytes()).isLessThanOrEqualTo(ringBytes);
      assertThat(scan("t/0")).isEqualTo(texts("t/0", partition("t/0").firstKept(), end));
      kept.add(IntStream.range(0, TOPICS).mapToLong(i -> scan("t/" + i).size()).sum());
    }
    assertThat(kept).containsOnly(kept.getFirst());
  }

  @Test
  void theRingGivesBackThePagesThatNobodyNeeds() {
    flood(400);
    assertThat(ring().bytes()).isPositive();

    IntStream.range(0, TOPICS).forEach(topic -> engine.broker.admin().purge("t/" + topic));
    passRounds(2);

    assertThat(ring().bytes()).isZero();
  }

  @Test
  void theRingTakesOnlyMemoryThatNothingElseUses() {
    flood(400);
    MemoryBudget budget = engine.broker.budget();
    long others = budget.limitBytes() - budget.usedBytes() - (1 << 20);
    assertThat(ring().bytes()).isGreaterThan(2 << 20);

    budget.take(others);
    ring().round();
    budget.release(others);

    assertThat(ring().bytes()).isLessThanOrEqualTo(1 << 20);
    assertThat(scan("t/0")).isEqualTo(texts("t/0", 0, end));
  }

  @Test
  void theReadersOfALargeMessageShareOneCopy() {
    for (int i = 0; i < 40; i++) {
      engine.publish("large", Message.of(new byte[20_000])).confirmed();
      flood(20);
    }
    Chunk last = chunkOf("large", 39);
    assertThat(last.ringSlots().has((int) (39 - last.base))).isTrue();

    Message first = last.message(39);

    assertThat(first.size()).isEqualTo(20_000);
    assertThat(last.message(39)).isSameAs(first);
  }

  private Chunk chunkOf(String topic, long offset) {
    return engine.broker.topic(topic).partitions().getFirst().resume(offset).chunk();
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
    for (int i = 0; i < 400; i++) {
      has[random.nextInt(has.length)] ^= random.nextInt(4) == 0;
      byte[] array = new byte[33_800];
      random.nextBytes(array);
      int size = random.nextInt(10) == 0 ? 33_600 + random.nextInt(195) : random.nextInt(20);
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
  void everyFieldSurvivesTheCopyAndTheMoveOut(boolean movedOut) {
    List<Message> sent = varied(new Random(7), engine.broker.clock().millis());
    for (Message message : sent) {
      engine.publish("varied", message).confirmed();
      flood(1);
    }
    if (movedOut) {
      emptyTheRing();
    }

    List<Engine.Got> got = readAll(engine.reader("varied", SubscribeOptions.group("late")));

    assertThat(got)
        .map(one -> fields(one.message()))
        .isEqualTo(sent.stream().map(HistoryRingTest::fields).toList());
    assertThat(got)
        .map(Engine.Got::message)
        .filteredOn(sent::contains)
        .as("not copied")
        .hasSizeLessThan(100);
  }

  @Test
  void aLoneBusyTopicAndAnEmbeddedBrokerKeepThePublishedObjects() {
    flood(200);
    for (int i = 0; i < 3_000; i++) {
      engine.publish("lone", message("lone", i)).confirmed();
    }
    assertThat(hasCopies("lone")).isFalse();

    engine = Engine.inMemory();
    flood(400);
    assertThat(hasCopies("t/0")).isFalse();
  }

  private void emptyTheRing() {
    ring().limit(0);
    ring().round();
    assertThat(ring().bytes()).isZero();
  }

  private boolean hasCopies(String topic) {
    Chunk chunk = partition(topic).resume(partition(topic).firstInMemory()).chunk();
    while (chunk != null && chunk.ringSlots() == null) {
      chunk = chunk.next();
    }
    return chunk != null;
  }

  @Test
  void aTopicThatGetsARetentionLeavesTheRing() {
    flood(200);
    assertThat(hasCopies("t/1")).isTrue();

    engine.broker.admin().alter("t/1", TopicOptions.defaults().withRetention(KEEP_ALL));
    flood(600);

    assertThat(hasCopies("t/1")).isFalse();
    assertThat(scan("t/1")).isEqualTo(texts("t/1", 0, end));
  }

  @Test
  void purgesAndDeletionsSpareTheNeighbors() {
    flood(300);
    engine.broker.admin().purge("t/0");
    engine.broker.admin().delete("t/1");
    engine.broker.checkInvariants();
    flood(300);

    assertThat(ring().recycledPages()).isPositive();
    assertThat(scan("t/0")).isEqualTo(texts("t/0", 300, end));
    assertThat(scan("t/2")).isEqualTo(texts("t/2", 0, end));
  }

  @Test
  void refusedMessagesLeaveTheirSlotsAndCannotEnlargeTheRing() {
    qos = QoS.AT_LEAST_ONCE;
    flood(200);
    assertThat(hasCopies("t/0")).isTrue();
    log.failWith(new BlipException.StorageFull("full"));
    for (int i = 0; i < 1_000; i++) {
      assertThat(engine.publish("t/0", Message.of("refused".repeat(1_000))).refusal).isNotNull();
    }
    log.failWith(null);

    assertThat(ring().bytes()).isLessThanOrEqualTo(RING_BYTES);
    flood(100);
    assertThat(scan("t/0")).isEqualTo(texts("t/0", 0, end));
  }

  @Test
  void aResumeSkipsNothingBeforeARefusedMessageAtTheEndOfAChunk() {
    qos = QoS.AT_LEAST_ONCE;
    flood(200);
    Partition partition = partition("t/0");
    Chunk chunk = partition.lastChunk();
    var finished = new ArrivalMark(chunk.arrival(end - 1), Long.MAX_VALUE, 0);
    while (partition.visible() < chunk.end() - 1) {
      engine.publish("t/0", "missed").confirmed();
    }

    log.automatic(false);
    Engine.Answer refused = engine.send("t/0", Message.of("refused"));
    // A later message keeps the empty slot from being reused.
    engine.send("t/0", Engine.qos0("later"));
    log.failWith(new BlipException.StorageFull("full"));
    log.automatic(true);
    log.settle();

    assertThat(refused.refusal).isNotNull();
    assertThat(chunk.ringSlots()).isNotNull();
    assertThat(partition.arrivals().seek(finished).position().offset()).isEqualTo(end);
  }

  /** Watches the newest chunk of a topic without lending it. */
  private WeakReference<RingSlots> newestSlots(String topic) {
    return new WeakReference<>(Objects.requireNonNull(partition(topic).lastChunk().ringSlots()));
  }

  private static void awaitCollection(WeakReference<?> garbage) {
    await()
        .until(() -> {
          System.gc();
          return garbage.refersTo(null);
        });
  }

  @Test
  void emptyMessagesLeaveNothingBehindThoughTheyFillNoPage() {
    flood(200);
    WeakReference<RingSlots> slots = newestSlots("t/0");

    for (int i = 0; i < 2_000; i++) {
      for (int topic = 0; topic < 20; topic++) {
        engine.send("t/" + topic, Engine.qos0(""));
      }
    }

    awaitCollection(slots);
  }

  @Test
  void theRingDoesNotKeepALentChunkThatHasBeenCutOff() {
    flood(200);
    WeakReference<RingSlots> slots = newestSlots("t/0");
    assertThat(scan("t/0")).hasSize(200);

    for (int i = 0; i < 2_000; i++) {
      engine.send("t/0", Engine.qos0("later"));
    }

    awaitCollection(slots);
  }

  @Test
  void theRingDoesNotKeepTheMessagesOfADeletedTopic() {
    flood(200);
    assertThat(hasCopies("t/0")).isTrue();
    WeakReference<Message> large = publishLarge("t/0");

    engine.broker.admin().delete("t/0");
    passRounds(2);

    awaitCollection(large);
  }

  private WeakReference<Message> publishLarge(String topic) {
    Message message = Message.builder(new byte[100_000]).qos(qos).build();
    engine.publish(topic, message).confirmed();
    return new WeakReference<>(message);
  }

  @Test
  void theRingDoesNotKeepAChunkThatARefusedBatchHasBegun() {
    qos = QoS.AT_LEAST_ONCE;
    flood(200);
    Partition partition = partition("t/0");
    while (partition.visible() < partition.lastChunk().end() - 1) {
      engine.publish("t/0", "stored").confirmed();
    }

    log.automatic(false);
    engine.send("t/0", Message.of("refused"), Message.of("in the next chunk"));
    WeakReference<RingSlots> slots = newestSlots("t/0");
    log.failWith(new BlipException.StorageFull("full"));
    log.automatic(true);
    log.settle();

    awaitCollection(slots);
  }

  @Test
  void messagesInTheRingExpire() {
    flood(200);
    engine.publish("t/0", Message.builder(text("t/0", end)).qos(qos).ttlMillis(400).build());
    engine.publish("t/0", Message.builder(text("t/0", end + 1)).qos(qos).ttlMillis(600).build());
    assertThat(isCopy("t/0", end)).isTrue();
    engine.advance(Duration.ofMillis(500));

    assertThat(readAll(engine.reader("t/0", SubscribeOptions.group("late"))))
        .map(Engine.Got::offset)
        .hasSize(201)
        .endsWith(199L, 201L);
  }

  @Test
  void arrivalNumbersSurviveTheMoveOut() {
    flood(200);
    List<Long> before = arrivals();
    assertThat(hasCopies("t/0")).isTrue();
    emptyTheRing();

    assertThat(hasCopies("t/0")).isFalse();
    assertThat(arrivals()).isEqualTo(before).isSorted().doesNotHaveDuplicates();
  }

  private List<Long> arrivals() {
    return LongStream.range(0, end)
        .mapToObj(at -> Objects.requireNonNull(partition("t/0").resume(at).chunk()).arrival(at))
        .toList();
  }
}
