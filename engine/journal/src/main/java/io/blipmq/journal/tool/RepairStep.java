package io.blipmq.journal.tool;

import io.blipmq.journal.segment.Finding;

/**
 * One step of a repair. The journal is readable after each step.
 *
 * @param finding the problem that it repairs
 * @param action what it does
 * @param keptAs the file that receives the removed or overwritten bytes; empty if there are none
 */
public record RepairStep(Finding finding, Action action, String keptAs) {
  /** What a step does. */
  public enum Action {
    /** Overwrites an unreadable range with a gap record. */
    GAP("mark the unreadable part as lost"),
    /** Ends the segment with a gap record, for the records that are missing after it. */
    GAP_AT_END("mark the missing records as lost"),
    /** Writes the segment's header. */
    HEADER("rewrite the segment's header"),
    /** Truncates the segment. */
    CUT("truncate the segment there"),
    /** Deletes the segment. */
    DELETE("remove the segment"),
    /** Forgets where the journal ended at its last clean stop. */
    ACCEPT_END("accept the earlier end"),
    /** Rebuilds the segment's index. */
    INDEX("rebuild the segment's index"),
    /** Creates a segment that marks all records up to the next segment as lost. */
    ONLY_GAP("create a segment that marks the missing records as lost");

    private final String text;

    Action(String text) {
      this.text = text;
    }

    /** Describes the action, as a phrase. */
    public String text() {
      return text;
    }
  }
}
