package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.PublishResult;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.access.PublishBatcher;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.LightEntry;
import io.blipmq.core.topic.Listeners;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Publishers that outrun the reclaiming of history: time passes only while they wait. */
final class FloodTest {
  private static final int SEGMENT = 16_384;
  private static final int LIMIT = 8 * SEGMENT;
  private static final int SIZE = 3_600;
  private static final Duration STEP = Duration.ofMillis(5);

  private final BrokerOnDisk at =
      new BrokerOnDisk(
          LogOnDisk.config("none").withSegmentBytes(SEGMENT).withMaxBytes(LIMIT),
          BrokerConfig.defaults(8 << 20));
  private final List<String> refusals = new ArrayList<>();
  private int unanswered;

  private final class Answer implements PublishListener {
    long offset = -1;

    @Override
    public void confirmed(int partition, long first, int count, Durability durability) {
      offset = first;
      unanswered--;
    }

    @Override
    public void refused(ErrorCode code, String reason) {
      refusals.add(code + ": " + reason);
      unanswered--;
    }
  }

  private Answer send(String topic, Message message, long deadlineNanos) {
    var answer = new Answer();
    unanswered++;
    at.broker().topic(topic).publish(Publication.of(List.of(message), deadlineNanos), answer);
    return answer;
  }

  private Answer send(String topic, int bytes) {
    return send(topic, Message.of("x".repeat(bytes)), Publication.DEADLINE_NANOS);
  }

  /** Returns how long the answers took. */
  private Duration awaitAnswers() {
    Duration waited = Duration.ZERO;
    for (at.pump(); unanswered > 0; waited = waited.plus(STEP)) {
      at.advance(STEP);
    }
    return waited;
  }

  private Answer sendUntilOneWaits() {
    Answer last;
    do {
      last = send("import", SIZE);
      at.pump();
      assertThat(refusals).isEmpty();
    } while (unanswered == 0);
    return last;
  }

  @ParameterizedTest
  @CsvSource({"1, 1, 3600", "4, 1, 3600", "4, 4, 3600", "1, 1, 45000"})
  void unreadHistoryRefusesNoPublisher(int publishers, int topics, int bytes) {
    for (int sent = 0; sent < 6 * LIMIT; sent += publishers * bytes) {
      for (int i = 0; i < publishers; i++) {
        send("import/" + i % topics, bytes);
      }
      assertThat(awaitAnswers()).isLessThan(Duration.ofSeconds(1));
      assertThat(refusals).isEmpty();
      assertThat(at.journal().stats().storedBytes()).isLessThanOrEqualTo(LIMIT);
    }
  }

  @Test
  void historyFromBeforeARestartGivesWay() {
    sendUntilOneWaits();
    at.restart();
    unanswered = 0;
    send("import", 3 * SIZE);
    assertThat(awaitAnswers()).isLessThan(Duration.ofSeconds(1));
    assertThat(refusals).isEmpty();
  }

  @Test
  void noMessageOvertakesOneThatWaits() {
    Answer first = sendUntilOneWaits();
    Message quick = Message.builder("q").qos(QoS.AT_MOST_ONCE).build();
    assertThat(at.broker().topic("import").publishAtOnce(quick)).isFalse();
    Answer second = send("import", quick, Publication.DEADLINE_NANOS);
    Answer third = send("import", quick, 0);
    awaitAnswers();
    assertThat(second.offset).isEqualTo(first.offset + 1);
    assertThat(third.offset).isEqualTo(first.offset + 2);
    assertThat(refusals).isEmpty();
  }

  /** Runs a call as a callback on the journal's thread would. */
  private static <T> FutureTask<T> onLogThread(Callable<T> call) throws InterruptedException {
    var task = new FutureTask<>(call);
    var thread = new LogThread("callback", task);
    thread.start();
    thread.join();
    return task;
  }

  @Test
  void aThreadThatMayNotWaitIsRefusedAndPublishesNothing() throws Exception {
    Topic topic = new EmbeddedBroker(at.broker()).topic("import");
    Message quick = Message.builder("q").qos(QoS.AT_MOST_ONCE).build();
    Answer first = sendUntilOneWaits();

    var published = onLogThread(() -> topic.publish(quick));
    var tried = onLogThread(() -> topic.tryPublish(quick));
    awaitAnswers();

    assertThat(onLogThread(() -> topic.publish(quick)).get().offset()).isEqualTo(first.offset + 1);
    assertThat(published.exceptionNow())
        .isInstanceOf(BlipException.QueueFull.class)
        .hasMessageContainingAll("the journal is freeing space", "publishAsync");
    assertThat(tried.get())
        .isInstanceOfSatisfying(
            PublishResult.Refused.class,
            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.QUEUE_FULL));
    at.broker().checkInvariants();
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void theOrderOfPublicationHoldsAcrossTopics(QoS qos) {
    var reader = at.subscribe("shop/#", SubscribeOptions.group("g").withPublicationOrder());
    sendUntilOneWaits();
    send("shop/a", Message.of("1".repeat(SIZE)), 0);
    send("shop/b", Message.builder("2").qos(qos).build(), 0);
    send("shop/a", Message.of("3"), 0);
    send("shop/c", Message.builder("4").qos(qos).build(), 0);
    awaitAnswers();
    assertThat(refusals).isEmpty();
    assertThat(at.poll(reader))
        .map(got -> got.text().charAt(0))
        .containsExactly('1', '2', '3', '4');
    at.broker().checkInvariants();
  }

  @Test
  void noShortcutOvertakesAMessageThatWaitsInAnotherTopic() {
    BrokerTopic other = at.broker().topic("other");
    Partition only = other.partitions().getFirst();
    Message quick = Message.builder("q").qos(QoS.AT_MOST_ONCE).build();
    sendUntilOneWaits();
    assertThat(other.publishAtOnce(quick)).isFalse();
    assertThat(other.publishAtOnce(only, List.of(quick, quick))).isFalse();
    var listeners = new Listeners(new PublishListener[] {new Answer()}, new int[] {1});
    assertThat(other.tryPublish(only, Publication.of(List.of(Message.of("m"))), listeners))
        .isFalse();
    awaitAnswers();
    assertThat(other.publishAtOnce(quick)).isTrue();
  }

  @Test
  void noLightMessageOvertakesAMessageThatWaits() {
    for (int i = 0; i < 150; i++) {
      at.broker().admin().create("c" + i, TopicOptions.defaults());
    }
    var batcher =
        new PublishBatcher(
            new PublishBatcher.Owner() {
              @Override
              public PublishListener listenerFor(String topic, Message message) {
                unanswered++;
                return new Answer();
              }

              @Override
              public void published() {}
            });
    var access = at.broker().access(LocalCaller.BROKER);
    Message quick = Message.builder("q").qos(QoS.AT_MOST_ONCE).build();
    batcher.addLight(access, "new", quick);
    batcher.flush();
    assertThat(at.broker().findEntry("new")).containsInstanceOf(LightEntry.class);
    sendUntilOneWaits();

    batcher.addLight(access, "new", quick);
    batcher.flush();

    assertThat(at.broker().findEntry("new").orElseThrow().endOffset()).isOne();
    awaitAnswers();
    assertThat(at.broker().findEntry("new").orElseThrow().endOffset()).isEqualTo(2);
  }

  @Test
  void aLongLineIsStoredWhole() {
    sendUntilOneWaits();
    Message quick = Message.builder("q").qos(QoS.AT_MOST_ONCE).build();
    for (int i = 0; i < 10_000; i++) {
      send("other", quick, 0);
    }
    assertThat(awaitAnswers()).isLessThan(Duration.ofSeconds(1));
    assertThat(at.broker().topic("other").endOffset(0)).isEqualTo(10_000);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 1})
  void noDeadlineLetsHistoryRefuseAPublisher(long deadlineNanos) {
    for (int sent = 0; sent < 6 * LIMIT; sent += 4 * SIZE) {
      for (int i = 0; i < 4; i++) {
        send("import/" + i % 2, Message.of("x".repeat(SIZE)), deadlineNanos);
      }
      assertThat(awaitAnswers()).isLessThan(Duration.ofSeconds(1));
      assertThat(refusals).isEmpty();
      assertThat(at.journal().stats().storedBytes()).isLessThanOrEqualTo(LIMIT);
    }
  }

  @Test
  void aScheduledRunWaitsToo() {
    sendUntilOneWaits();
    unanswered++;
    at.broker()
        .topic("runs")
        .publishScheduled(
            "runs", Publication.scheduled(Message.of("x".repeat(5 * SIZE))), new Answer());
    awaitAnswers();
    assertThat(refusals).isEmpty();
  }

  private void sendDelayed(String text) {
    Message message = Message.builder(text).delayMillis(5_000).build();
    send("later", message, Publication.DEADLINE_NANOS);
  }

  @Test
  void delayedMessagesWaitInTheirOrder() {
    var reader = at.subscribe("later", SubscribeOptions.group("workers"));
    sendUntilOneWaits();
    List<String> texts = List.of("a".repeat(5 * SIZE), "b", "c".repeat(SIZE));
    texts.forEach(this::sendDelayed);
    awaitAnswers();
    assertThat(refusals).isEmpty();
    at.seconds(7);
    assertThat(at.poll(reader)).map(BrokerOnDisk.Got::text).isEqualTo(texts);
    at.broker().checkInvariants();
  }

  @Test
  void aStopAnswersAllThatWait() {
    sendUntilOneWaits();
    sendDelayed("x".repeat(5 * SIZE));
    at.broker().abandon();
    at.pump();
    assertThat(unanswered).isZero();
  }

  @Test
  void aPublisherThatMayNotWaitIsStillRefusedByAFullTopic() {
    at.subscribe(
        "small", SubscribeOptions.group("g").withCapacity(1).withOverflow(OverflowPolicy.BLOCK));
    sendUntilOneWaits();
    send("small", Message.of("x".repeat(SIZE)), 0);
    send("small", Message.of("x".repeat(SIZE)), 0);
    assertThat(awaitAnswers()).isLessThan(Duration.ofSeconds(1));
    assertThat(refusals)
        .singleElement()
        .asString()
        .startsWith("QUEUE_FULL: a subscription of small is full");
  }

  @Test
  void aBacklogThatFillsTheJournalIsRefusedPromptly() {
    at.subscribe("jobs", SubscribeOptions.group("workers"));
    while (refusals.isEmpty()) {
      send("jobs", SIZE);
      assertThat(awaitAnswers()).isLessThan(Duration.ofMillis(100));
    }
    send("jobs", SIZE);
    assertThat(awaitAnswers()).isZero();
    assertThat(refusals).hasSize(2).allMatch(reason -> reason.startsWith("STORAGE_FULL"));
  }

  @Test
  void publishersStopWaitingIfNoSpaceIsFreed() {
    sendUntilOneWaits();
    for (int i = 0; i < 60; i++) {
      at.advanceWithoutReading(Duration.ofMillis(100));
    }
    assertThat(unanswered).isZero();
    send("import", 5 * SIZE);
    assertThat(refusals).singleElement().asString().startsWith("STORAGE_FULL");
  }
}
