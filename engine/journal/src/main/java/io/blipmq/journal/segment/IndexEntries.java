package io.blipmq.journal.segment;

import java.io.IOException;

/**
 * Entries of one partition in a segment's index, ascending.
 *
 * @param last the partition's last offset in the segment; −1 if it has none
 * @param more whether the index has further entries for the partition
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record IndexEntries(long[] offsets, long[] positions, long last, boolean more) {
  private static final long[] EMPTY = {};

  static final IndexEntries NONE = endedAt(-1);

  /** Receives all entries of a partition. */
  interface Visitor {
    void partition(int topic, int partition, IndexEntries entries) throws IOException;
  }

  /** Returns no entries, for a partition that ends before the wanted offset. */
  static IndexEntries endedAt(long last) {
    return new IndexEntries(EMPTY, EMPTY, last, false);
  }

  /** Returns an offset above all that the partition has in an entry's block. */
  public long end(int entry) {
    return entry + 1 < offsets.length ? offsets[entry + 1] : last + 1;
  }

  public boolean isEmpty() {
    return positions.length == 0;
  }
}
