package io.blipmq.journal.recovery;

/**
 * A segment that the last complete checkpoint lists and that has not been reclaimed since, as the
 * offline tool sees it.
 *
 * @param segment its first id
 * @param nextId the id after the last record that it must contain; unsynced records may be missing
 * @param state the state of its file
 */
public record ListedSegment(long segment, long nextId, State state) {
  /** The state of a listed segment's file. */
  public enum State {
    /** The file exists, but may be damaged. */
    THERE,
    /** There is no such file. */
    MISSING,
    /** The file holds a different segment. */
    REPLACED
  }
}
