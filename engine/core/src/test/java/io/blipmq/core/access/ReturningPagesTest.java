package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.SharedPages;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pages return to one missed report in each of many topics, which only the log has. */
final class ReturningPagesTest {
  private static final int TOPICS = 600;
  private static final String LAST = "f/" + (TOPICS - 1);
  private static final List<String> MISSED =
      IntStream.range(0, TOPICS).mapToObj(i -> "m" + i).toList();

  private final MemoryLog log = new MemoryLog();
  private final Engine engine = Engine.on(BrokerConfig.defaults(64_000_000), log);

  private List<Page> away(int count) {
    for (int i = 0; i < 2 * TOPICS; i++) {
      engine.publish("f/" + i % TOPICS, "seen");
    }
    List<Page> pages =
        Stream.generate(() -> new Page(SubscribeOptions.unnamed(), "f/#").connect(engine))
            .limit(count)
            .toList();
    pages.forEach(Page::cut);
    for (int i = 0; i < TOPICS; i++) {
      var report = Message.builder(MISSED.get(i)).createdMillis(engine.services().millis());
      engine.publish("f/" + i, (i == TOPICS - 1 ? report.ttlMillis(2_000) : report).build());
      Partition partition = engine.broker.topic("f/" + i).partitions().getFirst();
      IntStream.range(0, 10).forEach(_ -> partition.memoryEviction().evictIdle());
      assertThat(partition.firstInMemory()).isEqualTo(3);
    }
    return pages;
  }

  private static int cursors(Page page) {
    Subscription subscription = page.subscriber.consumer().subscription();
    return subscription.lock.call(() -> subscription.cursors().size());
  }

  @Test
  void theLogReadsEachMissedMessageOnceAndNoOther() {
    for (Page page : away(3)) {
      assertThat(page.connect(engine).read()).isEqualTo(MISSED);
    }
    assertThat(log.messagesRead()).isEqualTo(TOPICS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"purge", "expiry", "deletion"})
  void aMessageThatEndsAfterOnePageHasReadItIsAGapForTheNext(String end) {
    List<Page> pages = away(2);
    pages.forEach(page -> page.connect(engine));
    assertThat(pages.getFirst().read()).isEqualTo(MISSED);

    switch (end) {
      case "purge" -> engine.broker.admin().purge(LAST);
      case "expiry" -> engine.advance(Duration.ofSeconds(2));
      default -> engine.broker.admin().delete(LAST);
    }

    assertThat(pages.getLast().read())
        .contains("GAP")
        .filteredOn(event -> !event.equals("GAP"))
        .isEqualTo(MISSED.subList(0, TOPICS - 1));
  }

  @Test
  void neitherAResumeNorOnePollMakesAllCursors() {
    Page page = away(1).getFirst().connect(engine);
    assertThat(cursors(page)).isEqualTo(32);

    page.subscriber.poll(page, 8);
    assertThat(cursors(page)).isEqualTo(32 + 256);
    assertThat(page.read()).isEqualTo(MISSED);
  }

  @Test
  void aBurstAtQos0BeforeTheFirstPollIsNotLost() {
    Page page = new Page(SubscribeOptions.unnamed().withCapacity(10_000), "f/#").connect(engine);
    page.cut();
    IntStream.range(0, TOPICS).forEach(i -> engine.publish("f/" + i, "missed"));
    page.connect(engine);
    for (int i = 0; i < 3_000; i++) {
      engine.publish(LAST, Engine.qos0("burst"));
    }
    assertThat(page.read()).hasSize(TOPICS + 3_000).doesNotContain("GAP", "GAP?");
  }

  @Test
  @Tag("expects:backlog_unreadable")
  void pagesJoinAReadAndAllTryAgainIfItFails() {
    List<Page> pages = away(3);
    Queue<Runnable> reads = new ArrayDeque<>();
    log.readOn(reads::add);
    pages.forEach(page -> assertThat(page.connect(engine).read()).isEmpty());
    assertThat(reads).hasSize(4);

    log.failReadsWith(new BlipException.StorageFailed("unreadable"));
    reads.remove().run();
    log.failReadsWith(null);
    engine.advance(Duration.ofSeconds(1));
    while (!reads.isEmpty()) {
      reads.remove().run();
    }

    pages.forEach(page -> assertThat(page.read()).isEqualTo(MISSED));
    assertThat(log.messagesRead()).isEqualTo(TOPICS);
  }

  @Test
  void sharedPagesAreCountedAndGiveWayToAPublisher() {
    away(1).getFirst().connect(engine).read();
    SharedPages shared = engine.services().reads().shared();
    MemoryBudget memory = engine.broker.budget();
    long bytes = shared.usedBytes();
    assertThat(bytes).isGreaterThan(TOPICS * 400L);
    memory.take(memory.ceilingBytes() - memory.usedBytes());

    assertThat(engine.services().takeMemory(bytes)).isTrue();
    assertThat(shared.usedBytes()).isZero();
  }

  @Test
  void sharedPagesLeaveFiveSecondsAfterTheirLastUse() {
    away(1).getFirst().connect(engine).read();
    for (int i = 0; i < 5; i++) {
      assertThat(engine.services().reads().shared().usedBytes()).isPositive();
      engine.advance(Duration.ofSeconds(1));
    }
    assertThat(engine.services().reads().shared().usedBytes()).isZero();
  }
}
