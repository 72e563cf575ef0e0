package io.blipmq.system;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Publishes to new names in the background until it is closed. Any thread. */
final class Traffic implements AutoCloseable {
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final AtomicLong published = new AtomicLong();

  private Traffic() {}

  /** Starts it; each name is the prefix and a number. */
  static Traffic start(BlipMQ broker, String prefix) {
    Traffic traffic = new Traffic();
    Runnable publish =
        () -> {
          broker.topic(prefix + traffic.published.get()).publishAsync(Message.of("noise")).join();
          traffic.published.incrementAndGet();
        };
    var _ = traffic.timer.scheduleWithFixedDelay(publish, 0, 20, TimeUnit.MILLISECONDS);
    return traffic;
  }

  long published() {
    return published.get();
  }

  @Override
  public void close() {
    timer.close();
  }
}
