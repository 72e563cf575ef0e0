package io.blipmq.journal.segment;

import io.blipmq.journal.format.IndexDescriptor;
import java.util.Arrays;

/** Collects the blocks of a segment that hold wanted messages. Not thread-safe. */
final class BlockSelection implements IndexEntries.Visitor {
  private final SegmentIndexes.RangeFilter wanted;

  /** For each block, the position from which to read it; 0 if it is not selected. */
  private final long[] starts;

  BlockSelection(long segmentBytes, SegmentIndexes.RangeFilter wanted) {
    this.wanted = wanted;
    starts = new long[(int) (segmentBytes >> IndexDescriptor.BLOCK_BITS) + 1];
  }

  @Override
  public void partition(int topic, int partition, IndexEntries entries) {
    long lastOffset = entries.last();
    long[] offsets = entries.offsets();
    if (topic == IndexDescriptor.GAPS || !wanted.test(topic, partition, offsets[0], lastOffset)) {
      return;
    }
    for (int i = 0; i < offsets.length; i++) {
      long last = i + 1 < offsets.length ? offsets[i + 1] - 1 : lastOffset;
      if (wanted.test(topic, partition, offsets[i], last)) {
        long position = entries.positions()[i];
        int block = (int) (position >> IndexDescriptor.BLOCK_BITS);
        starts[block] = starts[block] == 0 ? position : Math.min(starts[block], position);
      }
    }
  }

  long[] positions() {
    return Arrays.stream(starts).filter(start -> start > 0).toArray();
  }
}
