package io.blipmq.journal.recovery;

/**
 * Something that a checkpoint lists and that is not there any more, though nobody gave it back.
 *
 * @param kind what happened to the segment
 * @param segment the segment's first id
 * @param listedBytes the size that its file had
 * @param end where in it what is lost begins, in bytes
 * @param firstLostId the first record that is lost
 * @param lostRecords how many are lost
 */
record SegmentLoss(
    Kind kind, long segment, long listedBytes, long end, long firstLostId, long lostRecords) {
  /** What happened to a segment. */
  enum Kind {
    /** There is no such file. */
    MISSING,
    /** The file ends too early. */
    SHORTENED,
    /** The file holds something else. */
    REPLACED
  }

  Damage damage() {
    return new Damage(segment, end, firstLostId, lostRecords);
  }
}
