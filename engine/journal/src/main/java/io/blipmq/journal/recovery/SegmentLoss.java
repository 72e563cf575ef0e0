package io.blipmq.journal.recovery;

/**
 * Records that a checkpoint lists, and that are gone although they were not reclaimed.
 *
 * @param kind what happened to the segment
 * @param segment the segment's first id
 * @param listedBytes the size that its file had
 * @param end the position in the segment where the loss begins
 * @param firstLostId the id of the first lost record
 * @param lostRecords the number of lost records
 */
record SegmentLoss(
    Kind kind, long segment, long listedBytes, long end, long firstLostId, long lostRecords) {
  /** What happened to a segment. */
  enum Kind {
    /** There is no such file. */
    MISSING,
    /** The file ends too early. */
    SHORTENED,
    /** The file holds a different segment. */
    REPLACED
  }

  Damage damage() {
    return new Damage(segment, end, firstLostId, lostRecords);
  }
}
