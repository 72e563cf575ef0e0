package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client's event loop neither runs nor awaits a handler whose executor runs it on the caller. */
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
                  assertThatCode(() -> bus.publish("a", "x")).doesNotThrowAnyException();
                }
                return Duration.ofNanos(System.nanoTime() - beganNanos);
              });
      client.publish("go", "x");
      assertThat(seen.take()).isEqualTo("x");
      assertThat(took.get()).isLessThan(Duration.ofSeconds(5));
    }
  }
}
