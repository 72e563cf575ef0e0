package io.blipmq.system;

import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/** Publishes in the background until it is closed, at most 50 messages a second. Any thread. */
final class Traffic implements AutoCloseable {
  private static final Duration LONG = Duration.ofMinutes(1);

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final AtomicLong published = new AtomicLong();
  private final CompletableFuture<Void> failure = new CompletableFuture<>();

  private Traffic(LongConsumer publish) {
    Runnable next =
        () -> {
          try {
            publish.accept(published.get());
            published.incrementAndGet();
          } catch (RuntimeException e) {
            failure.completeExceptionally(e);
          }
        };
    var _ = timer.scheduleWithFixedDelay(next, 0, 20, TimeUnit.MILLISECONDS);
  }

  /** Starts it; each name is the prefix and a number. */
  static Traffic start(BlipMQ broker, String prefix) {
    return new Traffic(number -> publish(broker, prefix + number, "noise"));
  }

  /** Starts it on one topic; each payload is "noise" and a number, which counts from 0. */
  static Traffic on(BlipMQ broker, String topic) {
    return new Traffic(number -> publish(broker, topic, "noise " + number));
  }

  private static void publish(BlipMQ broker, String topic, String text) {
    broker.topic(topic).publishAsync(Message.of(text)).join();
  }

  long published() {
    return published.get();
  }

  /** Waits for that many messages that begin after this call. Throws if a publish has failed. */
  void awaitMore(int count) {
    long before = published.get();
    await().atMost(LONG).until(() -> failure.isDone() || published.get() > before + count);
    if (failure.isDone()) {
      failure.join();
    }
  }

  @Override
  public void close() {
    timer.close();
  }
}
