package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.topic.memory.PageBudget;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A page that another group has read arrives within the call that asks for it. */
final class SharedPagesDeliveryTest {
  private static final List<String> GROUPS = List.of("first", "second");

  private MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(BrokerConfig.defaults(64_000_000), log);
  private final Queue<Runnable> reads = new ArrayDeque<>();

  private Reader join(String group) {
    return engine.reader("t/#", SubscribeOptions.group(group));
  }

  /** Afterward, only the log has the messages. */
  private void restart() {
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(1));
    }
    log = log.crashAfterCheckpoint();
    log.readOn(reads::add);
    engine = Engine.on(engine.config, log, engine.time);
  }

  private List<String> catchUp(String group) {
    return catchUp(join(group));
  }

  private List<String> catchUp(Reader reader) {
    List<String> texts = new ArrayList<>(reader.texts());
    while (!reads.isEmpty()) {
      reads.remove().run();
      texts.addAll(reader.texts());
    }
    List<Cursor> cursors = reader.consumer.subscription().cursors();
    assertThat(cursors.stream().mapToLong(Cursor::unread).sum()).as("unread").isZero();
    return texts.stream().map(String::strip).toList();
  }

  /** Adds a last topic whose page is too large to be kept, so that every reader asks the log. */
  private void publishUnshared() {
    engine.publish("t/last", "large" + " ".repeat(100_000));
  }

  private List<Integer> noteAtReads(IntSupplier figure) {
    List<Integer> noted = new ArrayList<>();
    log.readOn(read -> {
      noted.add(figure.getAsInt());
      reads.add(read);
    });
    return noted;
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 1_001, 60_000})
  void noExpiredMessageIsDelivered(int ageMillis) {
    GROUPS.forEach(group -> join(group).close());
    for (int i = 0; i < 200; i++) {
      var reading =
          Message.builder("expired" + " ".repeat(700)).createdMillis(engine.services().millis());
      engine.publish("t/1", reading.ttlMillis(1_000).build());
    }
    engine.publish("t/1", "report");
    Instant published = engine.time.wall();
    restart();
    engine.time.advance(Duration.between(engine.time.wall(), published.plusMillis(ageMillis)));
    engine.time.tickWhenRead();
    // Pages are small enough to be shared while little of their budget is free.
    engine.services().pages().take(engine.services().pages().limitBytes() - 100_000);

    assertThat(catchUp("first")).containsExactly("report");
    int readsOfFirst = log.reads();
    assertThat(catchUp("second")).containsExactly("report");
    assertThat(log.reads()).isEqualTo(readsOfFirst).isGreaterThan(3);
  }

  /** The log may drop a dead letter, or a message before the history, while a page has it. */
  @ParameterizedTest
  @CsvSource({"t/1, false, 1", "t/1, true, 2", "$dlq/t/1/worker, false, 2"})
  void aPageIsSharedOnlyWhileTheLogMustKeepItsMessages(String topic, boolean evicted, int reads) {
    var earliest = new StartPosition.Earliest();
    Function<String, Reader> join =
        group -> engine.reader(topic, SubscribeOptions.group(group).from(earliest));
    GROUPS.forEach(group -> join.apply(group).close());
    Reader worker = engine.reader("t/1", SubscribeOptions.group("worker"));
    engine.publish("t/1", "old");
    Engine.Got job = worker.poll().getFirst();
    worker.consumer.settle(job.cursor(), job.offset(), job.offset(), new Disposition.Reject(""));
    engine.settle();
    restart();
    assertThat(catchUp(join.apply("first"))).containsExactly("old");
    if (evicted) {
      engine.broker.topic(topic).partitions().getFirst().evict(1);
      engine.settle();
    }

    assertThat(catchUp(join.apply("second"))).containsExactly("old");
    assertThat(log.reads()).isEqualTo(reads);
  }

  /** Only the partition knows when such a message expires, because it counts from its receipt. */
  @Test
  void aPageWithQos0MessagesThatWereSetAsideIsNotShared() {
    engine = Engine.on(BrokerConfig.defaults(8 << 20), log);
    var queue = TopicOptions.defaults().withRetention(Retention.ofMessages(10_000), WhenFull.FAIL);
    engine.broker.admin().create("t/1", queue);
    GROUPS.forEach(group -> join(group).close());
    engine.publish(
        "t/1", Message.builder("reading").qos(QoS.AT_MOST_ONCE).ttlMillis(3_000).build());
    for (int i = 0; i < 300; i++) {
      engine.publish("t/1", "report" + " ".repeat(10_000)).confirmed();
      engine.advance(Duration.ofMillis(5));
    }
    // Pages are small enough to be shared while little of their budget is free.
    engine.services().pages().take(engine.services().pages().limitBytes() - 100_000);
    assertThat(firstText("first")).isEqualTo("reading");
    assertThat(log.reads()).isPositive();

    engine.advance(Duration.ofSeconds(3));

    assertThat(firstText("second")).isEqualTo("report");
  }

  private String firstText(String group) {
    Reader reader = join(group);
    List<Engine.Got> got = reader.poll(1);
    // A page from the log arrives after the poll that asks for it.
    return (got.isEmpty() ? reader.poll(1) : got).getFirst().text().strip();
  }

  @Test
  void aMergeGoesOnWithAPageThatAnotherCallerTook() throws InterruptedException {
    var merged = SubscribeOptions.group("merged").withPublicationOrder();
    join("first").close();
    engine.reader("t/#", merged).close();
    engine.publish("t/1", "report");
    engine.broker.admin().create("t/2", TopicOptions.defaults());
    restart();
    assertThat(catchUp("first")).containsExactly("report");
    PageBudget pages = engine.services().pages();
    pages.take(2 * pages.limitBytes());
    Reader reader = engine.reader("t/#", merged);
    assertThat(reader.texts()).isEmpty();
    pages.take(-2 * pages.limitBytes());
    Subscription subscription = reader.consumer.subscription();
    Thread timer = new Thread(() -> engine.advance(Duration.ofMillis(50)));

    // The timer admits the reader while a report inspects its cursor.
    subscription.lock.run(() -> {
      timer.start();
      while (timer.isAlive() && !pages.admits(pages.queueBySize(false))) {
        Thread.onSpinWait();
      }
      assertThat(subscription.cursors()).hasSize(2).anyMatch(one -> one.inspect(Cursor::hasMore));
    });
    timer.join();

    assertThat(reader.texts()).containsExactly("report");
  }

  @Test
  void theStackDoesNotGrowWithEmptyPagesInARow() {
    List<String> topics = IntStream.range(0, 300).mapToObj(i -> "t/" + i).toList();
    GROUPS.forEach(group -> join(group).close());
    topics.forEach(topic -> engine.publish(topic, "handled"));
    for (String group : GROUPS) {
      Reader reader = join(group);
      reader.ackAll(reader.poll());
      reader.close();
    }
    topics.forEach(topic -> engine.publish(topic, Engine.qos0("lost")));
    publishUnshared();
    restart();
    assertThat(catchUp("first")).containsExactly("large");
    int depth = new Throwable().getStackTrace().length;
    List<Integer> depthAtReads = noteAtReads(() -> new Throwable().getStackTrace().length);

    assertThat(catchUp("second")).containsExactly("large");
    assertThat(depthAtReads).hasSize(1);
    assertThat(depthAtReads.getFirst()).isLessThan(depth + 100);
  }

  @Test
  void aReturningSessionDoesNotWakeAllItsCursorsAtOnce() {
    GROUPS.forEach(name -> engine.setReader(name, "t/#").close());
    IntStream.range(0, 500).forEach(i -> engine.publish("t/" + i, "report"));
    publishUnshared();
    restart();
    assertThat(catchUp(engine.setReader("first", "t/#"))).hasSize(501);
    engine.advance(Duration.ofSeconds(2));
    Subscription second =
        engine.subscriptions().all().stream()
            .filter(one -> one.name().equals("second"))
            .findFirst()
            .orElseThrow();
    List<Integer> awakeAtReads = noteAtReads(() -> second.cursors.awake.all().size());

    assertThat(catchUp(new Reader(engine, Optional.of("second")))).hasSize(501);
    assertThat(awakeAtReads).containsExactly(0);
  }
}
