package io.blipmq.core.topic;

import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.runtime.TimerWheel;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * The memory for pages that subscriptions read from the log, and the readers that wait for it. Any
 * thread. Its timer admits the waiting readers in their order.
 *
 * <p>Pages aim to use an eighth of the memory limit. But a page has at least one message, however
 * large, and a consumer may always hold one message. Many readers together would fill any heap.
 * Readers therefore wait while pages use twice their budget, and while memory is full and
 * unacknowledged messages take much of it. Memory that is full of anything else stops no reader,
 * because reading may be the only way to free it.
 *
 * <p>Readers of large messages stop first, and have their own queue. That leaves room for
 * publishers and for readers of small messages. If no acknowledgement frees memory for a long time,
 * readers get a part of the consumers' margin too.
 */
public final class PageBudget extends Timeout {
  /** No reader waits because of fewer bytes than this, however small the limit is. */
  private static final long MIN_CROWDED_BYTES = 4 << 20;

  private static final long RETRY_NANOS = 20_000_000;
  private static final long PATIENCE_NANOS = 30_000_000_000L;

  /** Where readers stop, as fractions of the memory limit. */
  private static final double LARGE_MARK = 7 / 8.0;

  private static final double SMALL_MARK = 15 / 16.0;

  /** How far a mark rises once its readers have found no room for a long time. */
  private static final double OVERDUE_MARGIN = 3 / 16.0;

  /** A reader that waits for memory. */
  public interface Waiter {
    /** Lets the reader request one page. Called on the timer's thread, under no lock. */
    void admitted();
  }

  private final MemoryBudget budget;
  private final TimerWheel timers;
  private final LongSupplier nanos;
  private final AtomicLong used = new AtomicLong();
  private final LongAdder unacked = new LongAdder();

  // Guarded by this.
  private final SequencedSet<Waiter> waitingForSmall = new LinkedHashSet<>();
  private final SequencedSet<Waiter> waitingForLarge = new LinkedHashSet<>();
  private boolean timed;

  /** Whether memory was above {@link #LARGE_MARK} at the last check. */
  private boolean full;

  /** While memory is full: when readers of large and of small messages last had room. */
  private long largeRoomNanos;

  private long smallRoomNanos;

  public PageBudget(MemoryBudget budget, TimerWheel timers, LongSupplier nanos) {
    this.budget = budget;
    this.timers = timers;
    this.nanos = nanos;
  }

  public long limitBytes() {
    return budget.limitBytes() / 8;
  }

  public long usedBytes() {
    return used.get();
  }

  /** Returns what is left of the budget; 0 if pages exceed it. */
  public long freeBytes() {
    return Math.max(0, limitBytes() - used.get());
  }

  /** Charges a page here and to the broker's memory; a negative number releases it. */
  public void take(long bytes) {
    used.addAndGet(bytes);
    budget.take(bytes);
  }

  /** Notes a change in the size of all subscriptions' unacknowledged messages. */
  public void countUnacked(long bytes) {
    unacked.add(bytes);
  }

  /** Returns whether pages exceed their budget so far that all readers wait. */
  public boolean isExhausted() {
    return used.get() >= crowdedBytes();
  }

  /** Returns whether idle readers should release their pages. */
  public synchronized boolean isContended() {
    return timed || freeBytes() == 0;
  }

  private long crowdedBytes() {
    return Math.max(2 * limitBytes(), MIN_CROWDED_BYTES);
  }

  /** Returns whether another page of large or small messages may take memory. */
  public synchronized boolean hasRoom(boolean large) {
    double share = (double) budget.usedBytes() / budget.ceilingBytes();
    boolean wasFull = full;
    full = share >= LARGE_MARK && unacked.sum() >= crowdedBytes();
    if (!full) {
      return !isExhausted();
    }
    long now = nanos.getAsLong();
    if (!wasFull) {
      largeRoomNanos = now;
    }
    if (!wasFull || (!large && share < SMALL_MARK)) {
      smallRoomNanos = now;
    }
    boolean overdue = now - (large ? largeRoomNanos : smallRoomNanos) >= PATIENCE_NANOS;
    double mark = (large ? LARGE_MARK : SMALL_MARK) + (overdue ? OVERDUE_MARGIN : 0);
    return !isExhausted() && share < mark;
  }

  /** Returns whether there is room, and no reader waits for it. */
  public synchronized boolean admits(boolean large) {
    return waiting(large).isEmpty() && hasRoom(large);
  }

  /** Queues a reader. One that is already queued keeps its place. */
  public synchronized void await(Waiter waiter, boolean large) {
    waiting(large).add(waiter);
    if (!timed) {
      watch();
    }
  }

  /** Removes a reader from the queue. It may still be admitted once, if that is under way. */
  public synchronized void cancel(Waiter waiter) {
    waitingForSmall.remove(waiter);
    waitingForLarge.remove(waiter);
  }

  private SequencedSet<Waiter> waiting(boolean large) {
    return large ? waitingForLarge : waitingForSmall;
  }

  private synchronized void watch() {
    timed = !waitingForSmall.isEmpty() || !waitingForLarge.isEmpty();
    if (timed) {
      timers.schedule(this, nanos.getAsLong() + RETRY_NANOS);
    }
  }

  @Override
  protected void fire() {
    try {
      boolean more = true;
      while (more) {
        more = admitNext(false);
        more |= admitNext(true);
      }
    } finally {
      watch();
    }
  }

  private boolean admitNext(boolean large) {
    Waiter next;
    synchronized (this) {
      if (waiting(large).isEmpty() || !hasRoom(large)) {
        return false;
      }
      next = waiting(large).removeFirst();
    }
    next.admitted();
    return true;
  }
}
