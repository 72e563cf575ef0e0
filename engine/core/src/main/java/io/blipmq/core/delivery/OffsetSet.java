package io.blipmq.core.delivery;

import java.util.Map;
import java.util.TreeMap;

/** A sorted set of offsets, as a sparse bitmap. Guarded by the subscription's lock. */
final class OffsetSet {
  private static final int WORD_BYTES = 88;

  /** The bits of 64 consecutive offsets, under the first of them. No word is zero. */
  private final TreeMap<Long, Long> words = new TreeMap<>();

  private long size;

  long size() {
    return size;
  }

  long memoryBytes() {
    return (long) WORD_BYTES * words.size();
  }

  boolean contains(long offset) {
    return size > 0 && (word(offset) & (1L << offset)) != 0;
  }

  /** Adds an offset that is not in the set. */
  void add(long offset) {
    assert !contains(offset) : "offset added twice: " + offset;
    words.put(base(offset), word(offset) | (1L << offset));
    size++;
  }

  /** Removes an offset that is in the set. */
  void remove(long offset) {
    assert contains(offset) : "offset is missing: " + offset;
    long rest = word(offset) & ~(1L << offset);
    if (rest == 0) {
      words.remove(base(offset));
    } else {
      words.put(base(offset), rest);
    }
    size--;
  }

  /** Returns the first member at or after an offset; {@code Long.MAX_VALUE} if there is none. */
  long ceiling(long offset) {
    long bits = word(offset) >>> offset;
    if (bits != 0) {
      return offset + Long.numberOfTrailingZeros(bits);
    }
    Map.Entry<Long, Long> next = words.higherEntry(offset);
    return next == null
        ? Long.MAX_VALUE
        : next.getKey() + Long.numberOfTrailingZeros(next.getValue());
  }

  /** Returns the last member at or before an offset; -1 if there is none. */
  long floor(long offset) {
    long bits = word(offset) << ~offset;
    if (bits != 0) {
      return offset - Long.numberOfLeadingZeros(bits);
    }
    Map.Entry<Long, Long> last = words.lowerEntry(base(offset));
    return last == null
        ? -1
        : last.getKey() + Long.SIZE - 1 - Long.numberOfLeadingZeros(last.getValue());
  }

  /** Returns the first offset at or after this one that is no member, but at most {@code limit}. */
  long endOfRun(long offset, long limit) {
    long at = offset;
    while (at < limit) {
      long gaps = ~word(at) >>> at;
      if (gaps != 0) {
        return Math.min(limit, at + Long.numberOfTrailingZeros(gaps));
      }
      at = base(at) + Long.SIZE;
    }
    return limit;
  }

  private long word(long offset) {
    return words.getOrDefault(base(offset), 0L);
  }

  private static long base(long offset) {
    return offset & -Long.SIZE;
  }
}
