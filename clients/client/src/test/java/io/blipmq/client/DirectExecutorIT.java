package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One client's handlers take turns on one thread if their executor runs tasks on its caller. */
final class DirectExecutorIT {
  private static final Duration LONG = Duration.ofSeconds(20);

  private final LoopbackBroker broker = LoopbackBroker.inMemory();
  private final BlipMQ client = broker.connect();

  @AfterEach
  void close() {
    client.close();
    broker.close();
  }

  /** Publishes a message, and waits until it has come back to this client. */
  private void echo(String topic) throws InterruptedException {
    try (var witness = client.subscribe(topic)) {
      client.topic(topic).publish(Message.builder("x").key("k").build());
      witness.receive();
      var _ = witness.positions();
    }
  }

  @Test
  void twoListenersShareAThread() throws Exception {
    BlockingQueue<Thread> threads = new LinkedBlockingQueue<>();
    client.subscribe("b").listen(Runnable::run, _ -> threads.add(Thread.currentThread()));
    client
        .subscribe("a")
        .listen(
            Runnable::run,
            _ -> {
              echo("b");
              threads.add(Thread.currentThread());
            });
    client.publish("a", "x");
    Thread first = threads.take();
    assertThat(threads.take()).isSameAs(first);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void aListenerWithEndlessWorkLeavesRoomForAnother(int calls) throws Exception {
    var heard = new CompletableFuture<Void>();
    client.subscribe("b").listen(Runnable::run, _ -> heard.complete(null));
    var options = ListenOptions.concurrent(calls);
    try (Listening _ = client.subscribe("a").listen(Runnable::run, options, _ -> echo("a"))) {
      echo("a");
      echo("b");
      assertThat(heard).succeedsWithin(LONG);
    }
  }

  @Test
  void aHandlerClosesAListenerThatWaitsForItsTurn() throws Exception {
    var ended = new CompletableFuture<Boolean>();
    Listening other = client.subscribe("b").listen(Runnable::run, _ -> {});
    client
        .subscribe("a")
        .listen(
            Runnable::run,
            _ -> {
              echo("b");
              other.close();
              ended.complete(other.ended().isDone());
            });
    client.publish("a", "x");
    assertThat(ended).succeedsWithin(LONG).isEqualTo(true);
  }

  private static DeliveryListener slowlyAddingTo(BlockingQueue<String> seen) {
    return delivery -> {
      LockSupport.parkNanos(30_000_000);
      seen.add(delivery.text());
    };
  }

  @Test
  void aJournalConfirmsAMessageAfterItsHandlerHasRun(@TempDir Path folder) throws Exception {
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    try (BlipMQ bus = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      bus.subscribe("a", "g").listen(Runnable::run, slowlyAddingTo(seen));
      for (int i = 1; i <= 3; i++) {
        bus.publish("a", "x");
        assertThat(seen).hasSize(i);
      }
    }
  }

  @Test
  void aCallbackThatHoldsTheHandlersLockDoesNotWaitForIt() throws Exception {
    Object lock = new Object();
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    try (BlipMQ bus = BlipMQ.open();
        var trigger = client.subscribe("go")) {
      bus.subscribe("a")
          .listen(
              Runnable::run,
              delivery -> {
                synchronized (lock) {
                  seen.add(delivery.text());
                }
              });
      CompletableFuture<Duration> took =
          trigger
              .receiveAsync()
              .thenApply(_ -> {
                long beganNanos = System.nanoTime();
                synchronized (lock) {
                  // AssertJ stands in for the program, because this test is in BlipMQ's package.
                  assertThatCode(() -> bus.publish("a", "x")).doesNotThrowAnyException();
                }
                return Duration.ofNanos(System.nanoTime() - beganNanos);
              });
      client.publish("go", "x");
      assertThat(seen.take()).isEqualTo("x");
      assertThat(took.get()).as("the relay's time limit").isLessThan(Duration.ofSeconds(5));
    }
  }

  @Test
  void aListenerDoesNotOvertakeTheBacklogOfAnother() throws Exception {
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    client.subscribe("a").listen(Runnable::run, slowlyAddingTo(seen));
    client.subscribe("b").listen(Runnable::run, slowlyAddingTo(seen));
    String[] topics = {"a", "a", "a", "a", "a", "a", "b"};
    for (String topic : topics) {
      client.publish(topic, topic);
    }
    for (String topic : topics) {
      assertThat(seen.take()).isEqualTo(topic);
    }
  }
}
