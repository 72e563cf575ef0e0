package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.port.MessageLog;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What becomes of topics and groups that are made and deleted while the log takes nothing. */
class RetryingLogTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private Engine engine = Engine.journaled();

  private MemoryLog log() {
    return Objects.requireNonNull(engine.log);
  }

  private void full(boolean now) {
    log().failWith(now ? new BlipException.StorageFull("no space") : null);
  }

  @Test
  void aTopicThatTheLogRefusedIsThereAfterARestartWithEverythingConfirmedBehindIt() {
    full(true);
    assertThat(engine.publish("t", "a").refusal).isEqualTo(ErrorCode.STORAGE_FULL);
    full(false);
    assertThat(engine.publish("t", "b").refusal).isEqualTo(ErrorCode.STORAGE_FULL);
    engine.advance(Duration.ofSeconds(2));
    var reader = engine.reader("t", GROUP);
    assertThat(engine.publish("t", "c").refusal).isNull();
    assertThat(reader.texts()).containsExactly("c");
    engine = engine.restart();
    assertThat(engine.reader("t", GROUP).texts()).containsExactly("c");
  }

  @Test
  void refusedWaitsForASyncAreNotRetried() {
    engine = Engine.on(new MemoryLog().syncedOnlyWhenAwaited());
    engine.broker.topic("t");
    engine.settle();
    full(true);
    for (int i = 0; i < 100; i++) {
      engine.broker.afterRecorded("missing", new RecordedFuture());
    }
    assertThat(log().unanswered()).isEqualTo(100);
    engine.settle();
    full(false);

    engine.advance(Duration.ofSeconds(2));

    assertThat(log().records()).doesNotContain(MessageLog.BARRIER);
  }

  @Test
  void nothingMoreIsMadeWhileSomethingIsOwed() {
    full(true);
    engine.publish("t", "a");
    assertThatThrownBy(() -> engine.broker.admin().create("u", TopicOptions.defaults()))
        .isInstanceOf(BlipException.StorageFull.class);
    assertThatThrownBy(() -> engine.reader("t", GROUP))
        .isInstanceOf(BlipException.StorageFull.class);
    assertThat(engine.publish("t", Engine.qos0("memory")).refusal).isNull();
    assertThat(engine.broker.logHealth().healthy()).isFalse();
    full(false);
    engine.advance(Duration.ofSeconds(2));
    assertThat(engine.broker.logHealth().healthy()).isTrue();
    engine.broker.admin().create("u", TopicOptions.defaults());
  }

  @Test
  void aRetryDoesNotUndoALaterDeletion() {
    engine.publish("old", "x");
    engine.reader("old", GROUP).close();
    full(true);
    engine.publish("new", "a");
    engine.broker.admin().delete("new");
    engine.broker.admin().delete("old");
    engine.advance(Duration.ofSeconds(2));
    full(false);
    engine.advance(Duration.ofSeconds(2));
    engine.publish("after", "x");
    engine = engine.restart();
    assertThat(engine.broker.awakeTopics()).extracting(TopicStats::name).containsExactly("after");
  }

  @Test
  void theOrderHoldsWhereTheLogTakesSomeAndRefusesTheRest() {
    full(true);
    engine.publish("t", "a");
    engine.broker.admin().delete("t");
    log().automatic(false);
    full(false);
    engine.advance(Duration.ofSeconds(2));
    assertThat(log().answer()).isTrue();
    full(true);
    log().automatic(true);
    engine.settle();
    full(false);
    engine.advance(Duration.ofSeconds(2));
    engine = engine.restart();
    assertThat(engine.broker.awakeTopics()).isEmpty();
  }

  @Test
  void aProgramsChangeIsInTheLogWhenTheMethodReturns() {
    engine.publish("t", "a");
    log().automatic(false);
    for (Runnable change :
        List.<Runnable>of(
            () -> engine.broker.admin(LocalCaller.PROGRAM).create("u", TopicOptions.defaults()),
            () -> engine.broker.admin(LocalCaller.PROGRAM).alter("u", TopicOptions.defaults()),
            () -> engine.broker.admin(LocalCaller.PROGRAM).delete("t"))) {
      CompletableFuture<Void> done = CompletableFuture.runAsync(change);
      Awaitility.await().until(() -> log().unanswered() == 1);
      assertThat(done).isNotDone();
      assertThat(log().answer()).isTrue();
      done.join();
    }
  }

  @Test
  void onAFullDiskDeletingSucceedsAndMakingFails() {
    engine.publish("t", "a");
    log().automatic(false);
    engine.broker.admin().delete("t");
    engine.broker.admin().create("new", TopicOptions.defaults());
    RecordedFuture deleted = new RecordedFuture();
    RecordedFuture made = new RecordedFuture();
    engine.broker.afterRecorded("t", deleted);
    engine.broker.afterRecorded("new", made);
    full(true);
    log().automatic(true);
    engine.settle();
    deleted.await();
    assertThatThrownBy(made::await).isInstanceOf(BlipException.StorageFull.class);
    full(false);
    engine.advance(Duration.ofSeconds(2));
    RecordedFuture later = new RecordedFuture();
    engine.broker.afterRecorded("new", later);
    later.await();
  }

  @Test
  void onABrokenDiskNothingIsSaidToBeDeleted() {
    engine.publish("t", "a");
    log().failWith(new BlipException.StorageFailed("the disk is gone; restart the broker"));
    engine.broker.admin().delete("t");
    engine.settle();
    RecordedFuture deleted = new RecordedFuture();
    engine.broker.afterRecorded("t", deleted);
    assertThatThrownBy(deleted::await).isInstanceOf(BlipException.StorageFailed.class);
  }

  /** A client that adds and removes filters must not fill the memory while the disk is full. */
  @Test
  void aSubscriptionOverASetGetsNoFurtherFilterWhileSomethingIsOwed() {
    var session = engine.setReader("session", "a");
    full(true);
    engine.publish("t", "a");
    engine.broker.addFilter(session.consumer, "a");
    assertThatThrownBy(() -> engine.broker.addFilter(session.consumer, "b"))
        .isInstanceOf(BlipException.StorageFull.class);
    assertThat(engine.broker.filters("session")).containsExactly("a");
  }

  /** As a callback of an asynchronous publish would, which the journal's thread runs. */
  @Test
  void theLogsOwnThreadIsNotLetWaitForItself() {
    engine.publish("t", "a");
    log().automatic(false);
    EmbeddedBroker program = new EmbeddedBroker(engine.broker);
    for (ThrowingCallable waiting :
        List.<ThrowingCallable>of(
            () -> program.topics().delete("t"),
            () -> program.subscribe("t", GROUP),
            () -> program.topic("t").publish(Message.of("b")))) {
      CompletableFuture<@Nullable Throwable> thrown = new CompletableFuture<>();
      new LogThread("log", () -> thrown.complete(catchThrowable(waiting))).start();
      assertThat(thrown.join())
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("a callback must not wait");
    }
    assertThat(engine.broker.awakeTopics()).extracting(TopicStats::name).containsExactly("t");
  }
}
