package io.blipmq.journal.recovery;

/**
 * A segment that the last complete checkpoint lists and that nobody gave back since, as the offline
 * tool sees it.
 *
 * @param segment its first id
 * @param nextId the id behind the last of its records that has to be there: of what was not synced
 *     none has
 * @param state what has become of its file
 */
public record ListedSegment(long segment, long nextId, State state) {
  /** What can have become of a segment. */
  public enum State {
    /** It is there, but may be damaged. */
    THERE,
    /** There is no such file. */
    MISSING,
    /** The file holds something else. */
    REPLACED
  }
}
