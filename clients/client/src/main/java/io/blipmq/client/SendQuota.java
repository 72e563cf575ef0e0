package io.blipmq.client;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits the total bytes of unconfirmed publishes. Thread-safe; only {@link #take} waits.
 *
 * <p>While bytes are free and no thread waits, taking them is one compare-and-set. A thread that
 * finds too few counts itself as waiting. Newcomers then queue behind the lock too, so that small
 * messages cannot starve a large one. A waiter raises {@code waiting} before it reads {@code used}
 * again, and {@link #give} lowers {@code used} before it reads {@code waiting}. Both are
 * sequentially consistent, so one of the two sees the other, and no wake-up is lost.
 */
final class SendQuota {
  private final long limitBytes;
  private final AtomicLong used = new AtomicLong();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition freed = lock.newCondition();
  private final AtomicInteger waiting = new AtomicInteger();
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
    if (waiting.get() == 0 && tryTake(bytes, limitBytes)) {
      return true;
    }
    lock.lockInterruptibly();
    try {
      waiting.incrementAndGet();
      long left = timeoutNanos;
      while (open) {
        if (tryTake(bytes, limitBytes)) {
          return true;
        }
        if (left <= 0) {
          return false;
        }
        left = freed.awaitNanos(left);
      }
      return false;
    } finally {
      waiting.decrementAndGet();
      lock.unlock();
    }
  }

  /** Takes bytes if they are free and no thread is waiting. */
  boolean takeNow(long bytes) {
    return waiting.get() == 0 && tryTake(bytes, limitBytes);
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

  /** Returns bytes to the quota. Blocks only while a waiter checks the quota. */
  void give(long bytes) {
    used.addAndGet(-bytes);
    if (waiting.get() > 0) {
      wakeAll();
    }
  }

  /** Fails all current and future waits. */
  void close() {
    open = false;
    wakeAll();
  }

  private void wakeAll() {
    lock.lock();
    try {
      freed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  long usedBytes() {
    return used.get();
  }

  long limitBytes() {
    return limitBytes;
  }
}
