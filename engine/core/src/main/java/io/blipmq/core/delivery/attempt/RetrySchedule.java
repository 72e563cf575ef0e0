package io.blipmq.core.delivery.attempt;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The positions that wait for a retry: by time until they are due, and then by offset, which is the
 * order of the journal and of delivery. Guarded by the subscription's lock.
 */
public final class RetrySchedule {
  private final Heap waiting = new Heap(retry -> retry.dueNanos);

  /** The positions whose TTL ends before their backoff, by the end of the TTL. */
  private final Heap expiring = new Heap(retry -> retry.dueNanos);

  private final Heap due = new Heap(retry -> retry.offset);

  /** How many of the positions that are not due have failed how often. */
  private final TreeMap<Integer, Integer> byFailures = new TreeMap<>();

  /** Returns the number of positions, due or not. */
  public int size() {
    return waiting.size + expiring.size + due.size;
  }

  /** Returns how many positions have failed, and are not due. */
  public int failed() {
    return waiting.size + expiring.size - byFailures.getOrDefault(0, 0);
  }

  /** Returns the most failed attempts of a position that is not due. */
  public int maxFailures() {
    return byFailures.isEmpty() ? 0 : byFailures.lastKey();
  }

  /** Returns when the next position is due or expires; {@code Long.MAX_VALUE} if none waits. */
  public long nextNanos() {
    return Math.min(waiting.lowest(), expiring.lowest());
  }

  /** Returns a position whose TTL has ended by this time, or null. */
  public @Nullable Attempts expired(long nanos) {
    return expiring.size > 0 && expiring.lowest() <= nanos ? expiring.at(0) : null;
  }

  /** Returns whether a position's time is the end of its TTL, and not of its backoff. */
  public boolean isExpiring(Attempts retry) {
    return expiring.contains(retry);
  }

  /** Returns the lowest due offset; {@code Long.MAX_VALUE} if none is due. */
  public long firstDue() {
    return due.lowest();
  }

  public boolean isDue(Attempts retry) {
    return due.contains(retry);
  }

  /**
   * Adds a position. Its failures must not change until it is removed.
   *
   * @param expires whether its time is the end of its TTL
   */
  public void add(Attempts retry, long dueNanos, boolean expires) {
    retry.dueNanos = dueNanos;
    (expires ? expiring : waiting).add(retry);
    byFailures.merge(retry.failures, 1, Integer::sum);
  }

  /** Removes a position, due or not. */
  public void remove(Attempts retry) {
    if (isDue(retry)) {
      due.remove(retry);
      return;
    }
    (isExpiring(retry) ? expiring : waiting).remove(retry);
    if (byFailures.merge(retry.failures, -1, Integer::sum) == 0) {
      byFailures.remove(retry.failures);
    }
  }

  /** Makes the positions due that wait until this time. Remove the {@link #expired} ones first. */
  public void advance(long nanos) {
    for (Heap heap : List.of(waiting, expiring)) {
      while (heap.size > 0 && heap.lowest() <= nanos) {
        Attempts retry = heap.at(0);
        remove(retry);
        due.add(retry);
      }
    }
  }

  /** Removes all positions. */
  public void clear() {
    for (Heap heap : List.of(waiting, expiring, due)) {
      while (heap.size > 0) {
        remove(heap.at(heap.size - 1));
      }
    }
  }

  /** A binary heap whose elements know their slot, so that any of them can be removed. */
  private static final class Heap {
    private static final int MIN_CAPACITY = 4;

    private final ToLongFunction<Attempts> order;
    private @Nullable Attempts[] slots = new @Nullable Attempts[MIN_CAPACITY];
    private int size;

    Heap(ToLongFunction<Attempts> order) {
      this.order = order;
    }

    Attempts at(int slot) {
      return Objects.requireNonNull(slots[slot]);
    }

    long lowest() {
      return size == 0 ? Long.MAX_VALUE : value(0);
    }

    boolean contains(Attempts retry) {
      return retry.slot >= 0 && retry.slot < size && slots[retry.slot] == retry;
    }

    void add(Attempts retry) {
      assert retry.slot < 0 : "scheduled twice: " + retry.offset;
      if (size == slots.length) {
        slots = Arrays.copyOf(slots, size + size / 2);
      }
      sift(size++, retry);
    }

    void remove(Attempts retry) {
      assert contains(retry) : "not scheduled: " + retry.offset;
      Attempts last = at(--size);
      slots[size] = null;
      if (last != retry) {
        sift(retry.slot, last);
      }
      retry.slot = -1;
      if (slots.length > 3 * size + 2 * MIN_CAPACITY) {
        slots = Arrays.copyOf(slots, slots.length / 2);
      }
    }

    /** Moves a free slot up or down to where the element belongs, and fills it. */
    private void sift(int free, Attempts retry) {
      long value = order.applyAsLong(retry);
      int slot = free;
      while (slot > 0 && value((slot - 1) / 2) > value) {
        put(slot, at((slot - 1) / 2));
        slot = (slot - 1) / 2;
      }
      while (2 * slot + 1 < size) {
        int left = 2 * slot + 1;
        int child = left + 1 < size && value(left + 1) < value(left) ? left + 1 : left;
        if (value(child) >= value) {
          break;
        }
        put(slot, at(child));
        slot = child;
      }
      put(slot, retry);
    }

    private long value(int slot) {
      return order.applyAsLong(at(slot));
    }

    private void put(int slot, Attempts retry) {
      slots[slot] = retry;
      retry.slot = slot;
    }
  }
}
