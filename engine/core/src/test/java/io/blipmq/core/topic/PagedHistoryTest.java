package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The history of many busy topics lives in recycled pages, and no reader can tell. Each payload
 * names its topic and offset, and a freed page is overwritten at once.
 */
final class PagedHistoryTest {
  private static final int TOPICS = 70;
  private static final int KEPT = 1_024;
  private static final Retention KEEP_ALL = Retention.ofMessages(1_000);
  private static final Duration ROUND = Duration.ofSeconds(1);

  private final MemoryLog log = new MemoryLog();
  private Engine engine = paging(Engine.on(log));
  private QoS qos = QoS.AT_MOST_ONCE;
  private int padding = 400;
  private long end;

  private static Engine paging(Engine engine) {
    engine.broker.enableHistoryPacking();
    engine.broker.historyPages().useFrom(0);
    return engine;
  }

  @AfterEach
  void thePoolHasCountedEveryPage() {
    engine.broker.checkInvariants();
  }

  private String text(String topic, long offset) {
    return topic + " " + offset + " " + "x".repeat((int) (offset * 37 % padding));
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

  private HistoryPagePool pool() {
    return engine.services().historyPages();
  }

  /** Returns whether a message is in a page, or has been packed: each reading is a new object. */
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
    int recycled = 0;
    for (int i = 0; i < 16; i++) {
      flood(100);
      recycled += pool().freePages();
      for (Engine.Got got : readAll(wide)) {
        assertThat(got.text()).isEqualTo(text(got.topic(), got.offset()));
        unread--;
      }
    }

    assertThat(unread).isZero();
    assertThat(recycled).isPositive();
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
  void theHistoryIsAsLongAsWithoutPagesEvenIfMemoryIsShort() {
    List<Long> results = new ArrayList<>();
    for (boolean pages : new boolean[] {false, true}) {
      engine = Engine.inMemory(BrokerConfig.defaults(8 << 20));
      engine = pages ? paging(engine) : engine;
      end = 0;
      flood(1_200);
      assertThat(isCopy("t/0", end - 1)).isEqualTo(pages);
      assertThat(scan("t/0")).isEqualTo(texts("t/0", partition("t/0").firstKept(), end));
      long kept = IntStream.range(0, TOPICS).mapToLong(i -> scan("t/" + i).size()).sum();
      results.add(kept);
    }

    // Memory gives way a thirty-second of the limit at a time, and in whole chunks.
    assertThat(results.get(1))
        .isLessThan(TOPICS * KEPT / 2)
        .isGreaterThan(results.get(0) * 15 / 16);
  }

  @Test
  void anIdleBrokerPacksItsPagesAndGivesThemBack() {
    flood(1_200);
    assertThat(pool().freePages()).isPositive();
    passRounds(12);

    assertThat(pool().freePages()).isZero();
    assertThat(IntStream.range(0, TOPICS).mapToLong(i -> partition("t/" + i).uncountedPageBytes()))
        .containsOnly(0L);
    assertThat(scan("t/5")).isEqualTo(texts("t/5", end - KEPT, end));
  }

  @Test
  void theMessagesInAChunksLastPageCountTowardIt() {
    flood(200);
    Chunk chunk = Objects.requireNonNull(partition("t/0").resume(100).chunk());
    long counted = chunk.bytesAt(chunk.end()) - chunk.bytesAt(chunk.base());
    long payloads = counted - (chunk.end() - chunk.base()) * PagedMessages.OVERHEAD_BYTES;
    long pages = Math.ceilDiv(payloads, HistoryPagePool.PAGE_BYTES);

    assertThat(chunk.uncountedPageBytes()).isEqualTo(pages * HistoryPagePool.PAGE_BYTES - counted);
  }

  @Test
  void aFloodStaysInItsPages() {
    padding = 1_000;
    for (int round = 0; round < 3; round++) {
      flood(600);
      engine.advance(ROUND);
    }
    flood(200);
    partition("t/0").maintain(MemoryPressure.NONE);
    long before = partition("t/0").uncountedPageBytes();
    engine.advance(ROUND);

    assertThat(partition("t/0").uncountedPageBytes()).isNegative().isEqualTo(before);
    assertThat(scan("t/0")).isEqualTo(texts("t/0", end - KEPT, end));
  }

  private boolean hasPages(String topic) {
    Chunk chunk = partition(topic).resume(partition(topic).firstInMemory()).chunk();
    while (chunk != null && !chunk.hasPages()) {
      chunk = chunk.next();
    }
    return chunk != null;
  }

  @Test
  void slowTopicsTakeNoPages() {
    padding = 1_000;
    for (int round = 0; round < 10; round++) {
      flood(10);
      assertThat(hasPages("t/0")).isFalse();
      engine.advance(ROUND);
    }
  }

  @Test
  void tinyPayloadsArePackedWithoutPages() {
    padding = 100;
    flood(300);

    assertThat(hasPages("t/0")).isFalse();
    assertThat(isCopy("t/0", 250)).isTrue();
    assertThat(scan("t/0")).isEqualTo(texts("t/0", 0, end));
  }

  @Test
  void busyTopicsTakePagesOnlyDuringAFlood() {
    engine = Engine.on(new MemoryLog());
    engine.broker.enableHistoryPacking();
    padding = 1_000;
    for (int round = 0; round < 3; round++) {
      flood(200);
      assertThat(hasPages("t/0")).isFalse();
      engine.advance(ROUND);
    }
    flood(800);
    assertThat(hasPages("t/0")).isTrue();
    assertThat(scan("t/0")).isEqualTo(texts("t/0", end - KEPT, end));
    passRounds(10);
    assertThat(hasPages("t/0")).isFalse();
    flood(40);
    assertThat(hasPages("t/0")).as("the next burst").isTrue();
    for (int round = 0; round < 25; round++) {
      flood(20);
      passRounds(1);
    }
    flood(20);

    assertThat(hasPages("t/0")).isFalse();
    assertThat(scan("t/0")).isEqualTo(texts("t/0", partition("t/0").firstKept(), end));
  }

  @Test
  void anIdleTopicKeepsNoIndexOfItsPages() {
    flood(100);
    engine.broker.admin().alter("t/1", TopicOptions.defaults().withRetention(KEEP_ALL));
    assertThat(hasPages("t/0") && hasPages("t/1")).isTrue();
    passRounds(2);

    assertThat(hasPages("t/0")).isFalse();
    assertThat(hasPages("t/1")).isFalse();
    flood(100);
    assertThat(scan("t/0")).isEqualTo(texts("t/0", 0, end));
    assertThat(scan("t/1")).isEqualTo(texts("t/1", 0, end));
  }

  @Test
  void aRefusedPublishLeavesNoPagesInTheChunksThatItBegan() {
    qos = QoS.AT_LEAST_ONCE;
    flood(100);
    passRounds(2);
    assertThat(hasPages("t/0")).isFalse();
    log.failWith(new BlipException.StorageFull("full"));
    log.automatic(false);
    for (int i = 0; i < 600; i++) {
      engine.send("t/0", message("t/0", end + i));
      for (int other = 0; other < TOPICS; other++) {
        engine.send("other", Engine.qos0("x"));
      }
    }
    assertThat(partition("t/0").lastChunk().hasPages()).isTrue();
    log.automatic(true);
    engine.settle();
    log.failWith(null);

    assertThat(hasPages("t/0")).isFalse();
    assertThat(scan("t/0")).isEqualTo(texts("t/0", 0, end));
  }

  @Test
  void withoutRoomForPagesPublishersPack() {
    MemoryBudget budget = engine.broker.budget();
    var hoard = new HistoryPages(pool(), 1);
    // Messages that counted this much less than they take would leave no room.
    assertThat(hoard.reserve(0, (int) -budget.limitBytes())).isTrue();
    assertThat(hoard.reserve(1, 0)).isFalse();
    flood(100);

    assertThat(hasPages("t/0")).isFalse();
    assertThat(isCopy("t/0", 70)).isTrue();
    hoard.abandon();
  }

  @Test
  void purgesAndDeletionsFreePagesAndSpareTheNeighbors() {
    flood(300);
    engine.broker.admin().purge("t/0");
    int afterPurge = pool().freePages();
    engine.broker.admin().delete("t/1");
    engine.broker.checkInvariants();
    flood(300);

    assertThat(afterPurge).isPositive();
    assertThat(scan("t/0")).isEqualTo(texts("t/0", 300, end));
    assertThat(scan("t/2")).isEqualTo(texts("t/2", 0, end));
  }

  @Test
  void refusedMessagesLeaveTheirSlotsAndFillNoPages() {
    qos = QoS.AT_LEAST_ONCE;
    flood(100);
    long before = partition("t/0").uncountedPageBytes();
    log.failWith(new BlipException.StorageFull("full"));
    for (int i = 0; i < 500; i++) {
      assertThat(engine.publish("t/0", Message.of("refused".repeat(100))).refusal).isNotNull();
    }
    log.failWith(null);
    assertThat(partition("t/0").uncountedPageBytes())
        .isLessThanOrEqualTo(before + HistoryPagePool.PAGE_BYTES);
    flood(100);

    assertThat(scan("t/0")).isEqualTo(texts("t/0", 0, end));
  }

  @Test
  void messagesInPagesExpire() {
    flood(100);
    engine.publish("t/0", Message.builder(text("t/0", end)).qos(qos).ttlMillis(400).build());
    engine.publish("t/0", Message.builder(text("t/0", end + 1)).qos(qos).ttlMillis(600).build());
    assertThat(isCopy("t/0", end)).isTrue();
    engine.advance(Duration.ofMillis(500));

    assertThat(readAll(engine.reader("t/0", SubscribeOptions.group("late"))))
        .map(Engine.Got::offset)
        .hasSize(101)
        .endsWith(99L, 101L);
  }

  @Test
  void arrivalNumbersSurviveTheMoveOutOfPages() {
    flood(200);
    List<Long> before = arrivals();
    passRounds(3);

    assertThat(partition("t/0").uncountedPageBytes()).isZero();
    assertThat(arrivals()).isEqualTo(before).isSorted().doesNotHaveDuplicates();
  }

  private List<Long> arrivals() {
    return LongStream.range(0, end)
        .mapToObj(at -> Objects.requireNonNull(partition("t/0").resume(at).chunk()).arrival(at))
        .toList();
  }
}
