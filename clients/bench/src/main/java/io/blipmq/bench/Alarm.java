package io.blipmq.bench;

import java.io.IOException;
import java.nio.channels.Selector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;

/** Wakes a selector when messages are due, because its own timeout has millisecond precision. */
final class Alarm implements AutoCloseable {
  private static final double MIN_INTERVAL_NANOS = 50_000;

  private final Thread thread;
  private volatile boolean over;

  private Alarm(Selector selector, double intervalNanos) {
    thread =
        Thread.ofPlatform()
            .daemon()
            .name("bench-alarm")
            .unstarted(() -> run(selector, intervalNanos));
  }

  /** Returns an alarm that fires at the given rate, or never if the rate is 0. */
  static Alarm every(Selector selector, double perSecond) {
    Alarm alarm = new Alarm(selector, Math.max(MIN_INTERVAL_NANOS, 1e9 / perSecond));
    if (perSecond > 0) {
      alarm.thread.start();
    }
    return alarm;
  }

  private void run(Selector selector, double intervalNanos) {
    wakeOnTime();
    long startNanos = System.nanoTime();
    for (long i = 1; !over; i++) {
      long dueNanos = startNanos + (long) (i * intervalNanos);
      for (long left = dueNanos - System.nanoTime();
          left > 0 && !over;
          left = dueNanos - System.nanoTime()) {
        LockSupport.parkNanos(this, left);
      }
      selector.wakeup();
    }
  }

  /** Turns off Linux's timer slack, which lengthens each sleep by 50 µs. */
  private static void wakeOnTime() {
    try {
      String thread = Files.readSymbolicLink(Path.of("/proc/thread-self")).getFileName().toString();
      Files.writeString(Path.of("/proc", thread, "timerslack_ns"), "1");
    } catch (IOException | UnsupportedOperationException e) {
      // Keep the default slack.
    }
  }

  @Override
  public void close() {
    over = true;
    LockSupport.unpark(thread);
  }
}
