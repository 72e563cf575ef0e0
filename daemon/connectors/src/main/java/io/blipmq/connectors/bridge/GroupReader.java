package io.blipmq.connectors.bridge;

import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.Supervisor;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Passes the deliveries of one consumer on, on its own thread. Any thread. */
final class GroupReader {
  private final CompletableFuture<String> ended;
  private final boolean embedded;
  private final AtomicLong passed = new AtomicLong();
  private volatile CompletableFuture<?> waiting = CompletableFuture.completedFuture(null);
  private volatile boolean running;

  GroupReader(boolean embedded, CompletableFuture<String> ended) {
    this.ended = ended;
    this.embedded = embedded;
  }

  /** Reads until the consumer ends, and then ends the connection. */
  void start(Consumer consumer, java.util.function.Consumer<Delivery> to) {
    running = true;
    Supervisor.startTask(
        "blipmq-bridge-reader",
        () -> {
          try {
            while (running) {
              to.accept(next(consumer));
              passed.incrementAndGet();
            }
          } catch (InterruptedException | RuntimeException e) {
            ended.complete(ConnectionLoop.reason(e));
          } catch (Error e) {
            ended.complete(ConnectionLoop.reason(e));
            throw e;
          } finally {
            running = false;
          }
        });
  }

  private Delivery next(Consumer consumer) throws InterruptedException {
    // Polling would change how a remote consumer prefetches.
    Optional<Delivery> ready = embedded ? consumer.receive(Duration.ZERO) : Optional.empty();
    while (ready.isEmpty()) {
      CompletableFuture<Delivery> next = consumer.receiveAsync();
      waiting = next;
      try {
        ready = Optional.of(next.join());
      } catch (CancellationException e) {
        // A barrier has checked that this thread is idle.
      }
    }
    return ready.get();
  }

  /**
   * Returns a test for whether everything that the broker has delivered so far has been passed on.
   * That is so once the reader waits for more, which a successful cancel proves, or has passed more
   * than the consumer buffers.
   */
  BooleanSupplier barrier() {
    long enough = passed.get() + SubscribeOptions.DEFAULT_PREFETCH;
    return () -> {
      CompletableFuture<?> next = waiting;
      return (ended.isDone() && !running)
          || passed.get() > enough
          || (!next.isDone() && next.cancel(false));
    };
  }
}
