package io.blipmq.client;

import static io.blipmq.testkit.contract.BrokerContract.cause;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.QoS;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A publisher without a connection, whose event loop runs only when the test says so. */
final class PublisherTest {
  private static final Duration SHORT = Duration.ofSeconds(1);
  private static final Duration LONG = Duration.ofSeconds(30);

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final ManualTiming timing = new ManualTiming();
  private final Publisher publisher =
      new Publisher(
          channel.eventLoop(),
          timing,
          ClientConfig.defaults(),
          new SendQuota(1 << 20),
          new Random(1));
  private final PublishLane lane = publisher.lane("t");

  @AfterEach
  void releaseFrames() {
    publisher.fail(new BlipException.Closed("the test has ended"));
  }

  @Test
  void wakesTheLoopForAMessageThatComesJustAfterItEmptiedTheLane() {
    var _ = publish(Message.of("first"), LONG);
    channel.runPendingTasks();
    lane.take(true).bytes().release();
    assertThat(lane.take(true)).isNull();

    var _ = publish(Message.of("second"), LONG);

    assertThat(channel.hasPendingTasks()).isTrue();
  }

  @Test
  void doesNotWakeTheLoopForAMessageThatJoinsAFrame() {
    var _ = publish(Message.of("first"), LONG);
    channel.runPendingTasks();

    var _ = publish(Message.of("second"), LONG);

    assertThat(channel.hasPendingTasks()).isFalse();
  }

  @Test
  void endsEachPublishOfALongOutageAtItsDeadline() {
    for (int i = 0; i < 3; i++) {
      var future = publish(Message.of("m" + i), SHORT);
      pass(SHORT);
      assertTimedOut(future);
    }
  }

  @Test
  void endsAPublishAtItsDeadlineBehindAFullFrameWithALaterOne() {
    var full = publish(Message.of(new byte[2 * publisher.batchBytes()]), LONG);
    channel.runPendingTasks();
    var hasty = publish(Message.of("hasty"), SHORT);

    pass(SHORT);

    assertTimedOut(hasty);
    assertThat(full).isNotDone();
  }

  @Test
  void theWaitForTheBufferCountsTowardTheDeadline() throws Exception {
    var loop = new DefaultEventLoop();
    var quota = new SendQuota(100);
    var full = new Publisher(loop, timing, ClientConfig.defaults(), quota, new Random(1));
    PublishLane waiting = full.lane("t");
    var terms = PublishTerms.of(PublishOptions.defaults().withDeadline(LONG));
    var kind = new PublishFrame.Kind(terms, QoS.AT_LEAST_ONCE, false);
    var result = new PublishWaiter.Confirmed();
    try {
      assertThat(quota.takeNow(100)).isTrue();
      Thread caller =
          Thread.ofPlatform()
              .start(() -> full.publish(waiting, "t", List.of(Message.of("m")), kind, result));
      await().until(() -> caller.getState() == Thread.State.TIMED_WAITING);
      timing.advance(LONG.minus(SHORT));
      quota.give(100);
      caller.join();
      loop.submit(() -> {}).get();

      timing.advance(SHORT);
      loop.submit(() -> {}).get();

      assertTimedOut(result);
    } finally {
      loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).get();
    }
  }

  @Test
  void isIdleOnceEverythingHasExpired() {
    var future = publish(Message.of("late"), SHORT);
    pass(SHORT);

    assertTimedOut(future);
    assertThat(publisher.isIdle()).isTrue();
  }

  private CompletableFuture<?> publish(Message message, Duration deadline) {
    var terms = PublishTerms.of(PublishOptions.defaults().withDeadline(deadline));
    var waiter = new PublishWaiter.Confirmed();
    publisher.publish(
        lane, "t", List.of(message), new PublishFrame.Kind(terms, QoS.AT_MOST_ONCE, false), waiter);
    return waiter;
  }

  private void pass(Duration time) {
    channel.runPendingTasks();
    timing.advance(time);
    channel.runPendingTasks();
  }

  private static void assertTimedOut(CompletableFuture<?> future) {
    assertThat(future).isDone();
    assertThat(cause(future)).isInstanceOf(BlipException.TimedOut.class);
  }
}
