package io.blipmq.journal.tool;

/** The state of a segment's index, as the offline tool finds it. */
public enum IndexState {
  /** The index is missing. */
  MISSING,
  /** The index is valid. */
  GOOD,
  /** The index is corrupt, or does not match the segment's size. */
  BAD,
  /** The segment is still active, so it has no index yet. */
  OPEN
}
