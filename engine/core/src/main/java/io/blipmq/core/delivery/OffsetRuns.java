package io.blipmq.core.delivery;

/**
 * A sorted queue of offsets, as ranges. Adding is cheap near both ends. Guarded by the
 * subscription's lock.
 */
final class OffsetRuns {
  private static final int OBJECT_BYTES = 40;

  /** Pairs of from (inclusive) and to (exclusive), between {@code head} and {@code tail}. */
  private long[] bounds = new long[2];

  private int head;
  private int tail;

  boolean isEmpty() {
    return head == tail;
  }

  long memoryBytes() {
    return OBJECT_BYTES + (long) Long.BYTES * bounds.length;
  }

  /** Returns the lowest offset. The queue must not be empty. */
  long first() {
    assert !isEmpty();
    return bounds[head];
  }

  /** Removes the lowest offset. */
  void removeFirst() {
    assert !isEmpty();
    bounds[head]++;
    if (bounds[head] == bounds[head + 1]) {
      head += 2;
      if (bounds.length > 16 && 4 * (tail - head) < bounds.length) {
        resize();
      }
    }
  }

  /** Returns the first member at or after an offset; {@code Long.MAX_VALUE} if there is none. */
  long ceiling(long offset) {
    int at = search(offset);
    return at == tail ? Long.MAX_VALUE : Math.max(offset, bounds[at]);
  }

  /** Adds an offset, unless it is there. */
  void add(long offset) {
    int at = search(offset);
    if (at < tail && bounds[at] <= offset + 1) {
      bounds[at] = Math.min(bounds[at], offset);
    } else if (at > head && bounds[at - 1] == offset) {
      bounds[at - 1]++;
    } else {
      insert(at - head, offset);
    }
  }

  /** Inserts a range after this many numbers, by moving the shorter side. */
  private void insert(int before, long offset) {
    boolean front = 2 * before < tail - head;
    if (front ? head == 0 : tail == bounds.length) {
      resize();
    }
    if (front) {
      System.arraycopy(bounds, head, bounds, head - 2, before);
      head -= 2;
    } else {
      System.arraycopy(bounds, head + before, bounds, head + before + 2, tail - head - before);
      tail += 2;
    }
    bounds[head + before] = offset;
    bounds[head + before + 1] = offset + 1;
  }

  /** Leaves a quarter of the size free at each end. */
  private void resize() {
    int size = tail - head;
    int margin = 2 + size / 8 * 2;
    long[] resized = new long[size + 2 * margin];
    System.arraycopy(bounds, head, resized, margin, size);
    bounds = resized;
    head = margin;
    tail = margin + size;
  }

  /** Returns the index of the first range that ends after an offset. */
  private int search(long offset) {
    int low = head / 2;
    int high = tail / 2;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (bounds[2 * middle + 1] <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return 2 * low;
  }
}
