package io.blipmq.core.topic.memory;

import io.blipmq.core.port.Environment;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.runtime.TimerWheel;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The memory for pages that subscriptions read from the log, and the readers that wait for it. Any
 * thread. Its timer admits the waiting readers in their order.
 *
 * <p>Pages aim to use an eighth of the memory limit. But a page has at least one message, however
 * large, and a subscription may always hold a minimum of unacknowledged messages. Many readers
 * together would fill any heap. Readers therefore wait while pages use twice their budget, and
 * while memory is full and these minimums take much of it. Memory that is full of anything else
 * stops no reader, because reading may be the only way to free it.
 *
 * <p>Each {@link Queue} stops at its own use of memory, so that clients that never acknowledge
 * leave room for the others. From the lowest mark to the highest, the queues are for:
 *
 * <ol>
 *   <li>large messages, which leave room for publishers;
 *   <li>small messages;
 *   <li>each wave of subscriptions that begin to read when memory is already full, which gets half
 *       of the room that is left;
 *   <li>subscriptions that only replace messages that they have settled.
 * </ol>
 *
 * <p>Turns only have to protect the heap. So once memory has been full for a second, which lets a
 * crowd show its size, a queue goes on in any case if the heap has room for all of its readers.
 * That can keep publishers out, so the rest of a larger crowd first gets time to take its turns.
 */
public final class PageBudget extends Timeout {
  /** No reader waits because of fewer bytes than this, however small the limit is. */
  private static final long MIN_CROWDED_BYTES = 4 << 20;

  private static final long RETRY_NANOS = 20_000_000;
  private static final long PATIENCE_NANOS = 1_000_000_000L;
  private static final long LAST_TURNS_NANOS = 30_000_000_000L;

  /** Where readers stop, as fractions of the memory limit. */
  private static final double LARGE_MARK = 7 / 8.0;

  private static final double SMALL_MARK = 15 / 16.0;

  private static final double MAX_WAVE_MARK = 35 / 32.0;
  private static final double SETTLING_MARK = 19 / 16.0;

  /** The share of the heap that readers may fill. Large arrays waste a part of the rest. */
  private static final double HEAP_SHARE = 2 / 3.0;

  private static final double SETTLING_HEAP_SHARE = HEAP_SHARE + 1 / 32.0;

  /** The heap that a consumer's connection takes beside the counted memory. */
  private static final long CONNECTION_BYTES = 4 << 10;

  /** A wave ends when no subscription has joined it for a while, or at an age. */
  private static final long WAVE_PAUSE_NANOS = 1_000_000_000;

  private static final long MAX_WAVE_NANOS = 10_000_000_000L;

  /** Readers that stop at the same use of memory. Guarded by the budget. */
  public static final class Queue {
    /** The readers, each with the bytes that it is likely to take, and their sum. */
    private final SequencedMap<Waiter, Integer> waiters = new LinkedHashMap<>();

    private long bytes;
    private final double mark;

    /** Until when its readers keep taking turns, because they were too many for the heap. */
    private long turnsUntilNanos = Long.MIN_VALUE;

    private Queue(double mark) {
      this.mark = mark;
    }
  }

  /** A reader that waits for memory. */
  public interface Waiter {
    /** Lets the reader request one page. Called on the timer's thread, under no lock. */
    void admitted();
  }

  private final MemoryBudget budget;
  private final TimerWheel timers;
  private final LongSupplier nanos;
  private final long heapBytes;
  private final LongAdder consumers = new LongAdder();
  private final AtomicLong used = new AtomicLong();
  private final LongAdder minimums = new LongAdder();
  private final Queue large = new Queue(LARGE_MARK);
  private final Queue small = new Queue(SMALL_MARK);
  private final Queue settling = new Queue(SETTLING_MARK);

  // Guarded by this.
  private final SequencedSet<Queue> occupied = new LinkedHashSet<>();
  private boolean timed;

  /** Whether memory has become full, and when. That ends only once no reader waits. */
  private boolean full;

  private long fullSinceNanos;

  /** The queue of the latest wave; null if memory was not full when the wave began. */
  private @Nullable Queue wave;

  private long waveBeganNanos;
  private long waveEndNanos = Long.MIN_VALUE;

  public PageBudget(MemoryBudget budget, TimerWheel timers, Environment environment) {
    this.budget = budget;
    this.timers = timers;
    this.nanos = environment.nanos();
    this.heapBytes = environment.heapBytes();
  }

  public long limitBytes() {
    return budget.bytes(Share.PAGES);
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

  /** Notes a change in the unacknowledged bytes that a subscription may hold in any case. */
  public void countMinimum(long bytes) {
    minimums.add(bytes);
  }

  /** Notes a change in the number of attached consumers. */
  public void countConsumers(int change) {
    consumers.add(change);
  }

  /** Returns whether pages exceed their budget so far that readers wait. */
  public boolean isExhausted() {
    return used.get() >= Math.max(2 * limitBytes(), MIN_CROWDED_BYTES);
  }

  /** Returns whether idle readers should release their pages. */
  public synchronized boolean isContended() {
    return timed || freeBytes() == 0;
  }

  /** Returns the queue for readers of large or of small messages. */
  public Queue queueBySize(boolean largeMessages) {
    return largeMessages ? large : small;
  }

  /** Returns the queue for subscriptions that replace messages that they have settled. */
  public Queue settlingQueue() {
    return settling;
  }

  /** Notes that a subscription begins to read. Returns its wave's queue, or null if it has none. */
  public synchronized @Nullable Queue joinWave() {
    long now = nanos.getAsLong();
    if (now >= waveEndNanos) {
      double mark = Math.min(MAX_WAVE_MARK, (usedShare(large) + MAX_WAVE_MARK) / 2);
      wave = isFull() ? new Queue(mark) : null;
      waveBeganNanos = now;
    }
    waveEndNanos = Math.min(now + WAVE_PAUSE_NANOS, waveBeganNanos + MAX_WAVE_NANOS);
    return wave;
  }

  /** Returns the use of memory. Other queues must leave the room that settling readers await. */
  private double usedShare(Queue queue) {
    long promised = queue.equals(settling) ? 0 : settling.bytes;
    return (double) (budget.usedBytes() + promised) / budget.ceilingBytes();
  }

  private boolean isFull() {
    return usedShare(large) >= LARGE_MARK
        && minimums.sum() + settling.bytes >= Math.max(limitBytes(), MIN_CROWDED_BYTES);
  }

  /** Returns whether another page for a reader of this queue may take memory. */
  public synchronized boolean hasRoom(Queue queue) {
    if (!isFull()) {
      full &= timed;
      return !isExhausted();
    }
    long now = nanos.getAsLong();
    if (!full) {
      full = true;
      fullSinceNanos = now;
    }
    if (!queue.equals(settling) && minimums.sum() + queue.bytes >= heapBytes * HEAP_SHARE) {
      queue.turnsUntilNanos = now + LAST_TURNS_NANOS;
    }
    boolean overdue = now - fullSinceNanos >= PATIENCE_NANOS && now >= queue.turnsUntilNanos;
    return (!isExhausted() && usedShare(queue) < queue.mark) || (overdue && fitsHeap(queue));
  }

  /** Settling readers take back what they have freed, so they need not all fit at once. */
  private boolean fitsHeap(Queue queue) {
    long taken = budget.usedBytes() + consumers.sum() * CONNECTION_BYTES;
    return queue.equals(settling)
        ? taken < heapBytes * SETTLING_HEAP_SHARE
        : taken + settling.bytes + queue.bytes < heapBytes * HEAP_SHARE;
  }

  /** Returns whether there is room, and no reader of this queue waits for it. */
  public synchronized boolean admits(Queue queue) {
    return queue.waiters.isEmpty() && hasRoom(queue);
  }

  /** Queues a reader. One that is already in this queue keeps its place. */
  public synchronized void await(Waiter waiter, Queue queue, int bytes) {
    if (queue.waiters.putIfAbsent(waiter, bytes) == null) {
      queue.bytes += bytes;
    }
    occupied.add(queue);
    if (!timed) {
      watch();
    }
  }

  /** Removes a reader from a queue. It may still be admitted once, if that is under way. */
  public synchronized void cancel(Waiter waiter, Queue queue) {
    Integer bytes = queue.waiters.remove(waiter);
    queue.bytes -= bytes == null ? 0 : bytes;
  }

  private synchronized void watch() {
    occupied.removeIf(queue -> queue.waiters.isEmpty());
    timed = !occupied.isEmpty();
    if (timed) {
      timers.schedule(this, nanos.getAsLong() + RETRY_NANOS);
    }
  }

  @Override
  protected void fire() {
    try {
      for (Waiter next = admitNext(); next != null; next = admitNext()) {
        next.admitted();
      }
    } finally {
      watch();
    }
  }

  /** Takes a reader from the first queue that has room, and lets the other queues go next. */
  private synchronized @Nullable Waiter admitNext() {
    for (Queue queue : List.copyOf(occupied)) {
      if (!queue.waiters.isEmpty() && hasRoom(queue)) {
        occupied.addLast(queue);
        Waiter next = queue.waiters.firstEntry().getKey();
        cancel(next, queue);
        return next;
      }
    }
    return null;
  }
}
