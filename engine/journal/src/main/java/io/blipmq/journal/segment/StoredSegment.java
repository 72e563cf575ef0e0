package io.blipmq.journal.segment;

import io.blipmq.journal.format.SegmentDescriptor;

/**
 * A segment on disk.
 *
 * @param firstRecord the id of its first record, which identifies the segment
 * @param bytes its size, including its index
 * @param active whether records are still written to it
 */
public record StoredSegment(long firstRecord, long bytes, boolean active) {
  /** Returns the file name. */
  public String file() {
    return SegmentDescriptor.name(firstRecord);
  }
}
