package io.blipmq.stress;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Publishes one message after the other, and measures the time between two confirmations. */
final class FailoverProbe {
  private final AtomicLong longestGapNanos = new AtomicLong();

  /** When the last confirmed message was sent. */
  private volatile long sentNanos = System.nanoTime();

  /** Publishes until the program ends. */
  void run(BlipMQ client) {
    long confirmed = System.nanoTime();
    while (true) {
      LockSupport.parkNanos(40_000_000);
      long sent = System.nanoTime();
      try {
        client.topic("probe").publishAsync(Message.of("x")).join();
      } catch (BlipException | CompletionException refused) {
        continue;
      }
      long now = System.nanoTime();
      longestGapNanos.accumulateAndGet(now - confirmed, Math::max);
      confirmed = now;
      sentNanos = sent;
    }
  }

  /** Whether a message that was sent after that instant has been confirmed. */
  boolean hasConfirmedSince(long nanos) {
    return sentNanos - nanos > 0;
  }

  /** The longest time without a confirmation since the last call. */
  long takeOutageMillis() {
    return longestGapNanos.getAndSet(0) / 1_000_000;
  }
}
