package io.blipmq.journal.segment;

import io.blipmq.journal.format.IndexDescriptor;
import java.util.Arrays;

/**
 * One partition's entries in an {@link IndexBuilder}, which guards them.
 *
 * <p>When many topics take turns, almost every record has an entry, so entries must be small. Only
 * the newest is stored whole. Each older one is the distance of its offset and position from those
 * of the next. The distances are varints that are read from the end, where most lookups stay.
 */
final class PackedEntries {
  private static final byte[] NO_BYTES = {};
  private static final int MIN_GROWTH_BYTES = 12;

  private long newestOffset;
  private long newestPosition;
  private byte[] distances = NO_BYTES;
  private int length;
  private int count;

  int count() {
    return count;
  }

  /** Adds an entry, unless the newest is in the same block; returns whether it did. */
  boolean add(long offset, long position) {
    if (count > 0) {
      if (position >> IndexDescriptor.BLOCK_BITS == newestPosition >> IndexDescriptor.BLOCK_BITS) {
        return false;
      }
      append(position - newestPosition);
      append(offset - newestOffset);
    }
    newestOffset = offset;
    newestPosition = position;
    count++;
    return true;
  }

  /** Writes seven bits to a byte, highest first. All bytes but the first are negative. */
  private void append(long distance) {
    int shift = (Long.SIZE - 1 - Long.numberOfLeadingZeros(distance | 1)) / 7 * 7;
    if (length + shift / 7 >= distances.length) {
      distances = Arrays.copyOf(distances, length + length / 2 + MIN_GROWTH_BYTES);
    }
    distances[length++] = (byte) (distance >>> shift);
    for (shift -= 7; shift >= 0; shift -= 7) {
      distances[length++] = (byte) (distance >>> shift | 0x80);
    }
  }

  /** Returns the entries, starting with the last one at or before an offset. */
  IndexEntries from(long offset, long lastOffset) {
    int found = 1;
    for (var entry = new Walker(); found < count && entry.offset > offset; entry.stepBack()) {
      found++;
    }
    long[] offsets = new long[found];
    long[] positions = new long[found];
    var entry = new Walker();
    for (int i = found - 1; i >= 0; i--) {
      offsets[i] = entry.offset;
      positions[i] = entry.position;
      if (i > 0) {
        entry.stepBack();
      }
    }
    return new IndexEntries(offsets, positions, lastOffset, false);
  }

  /** Walks from the newest entry to older ones. */
  private final class Walker {
    long offset = newestOffset;
    long position = newestPosition;
    private int end = length;

    void stepBack() {
      offset -= readDistance();
      position -= readDistance();
    }

    private long readDistance() {
      long distance = 0;
      for (int shift = 0; ; shift += 7) {
        byte bits = distances[--end];
        distance |= (bits & 0x7FL) << shift;
        if (bits >= 0) {
          return distance;
        }
      }
    }
  }
}
