package io.blipmq.journal.segment;

import io.blipmq.journal.format.SegmentDescriptor;

/**
 * A segment as it is on disk.
 *
 * @param firstRecord the number of its first record, by which others know it
 * @param bytes what it takes, with its index
 * @param active whether records are still written to it
 */
public record StoredSegment(long firstRecord, long bytes, boolean active) {
  /** The name of its file. */
  public String file() {
    return SegmentDescriptor.name(firstRecord);
  }
}
