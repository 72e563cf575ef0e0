package io.blipmq.client;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Limits the total bytes of unconfirmed publishes. Thread-safe; only {@link #take} waits.
 *
 * <p>While bytes are free and no thread waits, taking them is one compare-and-set. A thread that
 * finds too few joins a queue, of which only the first may take any, so that small messages cannot
 * starve a large one. A waiter joins before it reads {@code used} again, and {@link #give} lowers
 * {@code used} before it looks at the queue. So one of the two sees the other, and no wake-up is
 * lost.
 */
final class SendQuota {
  private final long limitBytes;
  private final AtomicLong used = new AtomicLong();
  private final Queue<Thread> waiting = new ConcurrentLinkedQueue<>();
  private volatile boolean open = true;

  SendQuota(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * Takes bytes, waiting if necessary. A request above the limit is granted once the quota is
   * unused.
   *
   * @return false on timeout, or if the quota was closed
   */
  boolean take(long bytes, long timeoutNanos) throws InterruptedException {
    Thread self = Thread.currentThread();
    long began = System.nanoTime();
    waiting.add(self);
    try {
      while (!self.equals(waiting.peek()) || !tryTake(bytes, limitBytes)) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        long left = timeoutNanos - (System.nanoTime() - began);
        if (!open || left <= 0) {
          return false;
        }
        LockSupport.parkNanos(this, left);
      }
      return true;
    } finally {
      waiting.remove(self);
      wakeFirst();
    }
  }

  /** Takes bytes if they are free and no thread is waiting. */
  boolean takeNow(long bytes) {
    return waiting.isEmpty() && tryTake(bytes, limitBytes);
  }

  /**
   * Takes bytes for a caller that must not wait, up to twice the limit; returns false beyond it.
   */
  boolean takeAtOnce(long bytes) {
    return tryTake(bytes, 2 * limitBytes);
  }

  private boolean tryTake(long bytes, long limit) {
    while (true) {
      long now = used.get();
      if (now != 0 && now + bytes > limit) {
        return false;
      }
      if (used.compareAndSet(now, now + bytes)) {
        return true;
      }
    }
  }

  /** Returns bytes to the quota. */
  void give(long bytes) {
    used.addAndGet(-bytes);
    wakeFirst();
  }

  /** Fails all current and future waits. */
  void close() {
    open = false;
    wakeFirst();
  }

  private void wakeFirst() {
    Thread first = waiting.peek();
    if (first != null) {
      LockSupport.unpark(first);
    }
  }

  long usedBytes() {
    return used.get();
  }

  long limitBytes() {
    return limitBytes;
  }
}
