package io.blipmq.journal.tool;

/**
 * One change that mends a journal; each leaves it readable.
 *
 * @param finding what it mends
 * @param action what it does
 * @param keptAs the file that gets what is cut off or written over; empty if nothing is
 */
public record RepairStep(Finding finding, Action action, String keptAs) {
  /** What a step does. */
  public enum Action {
    /** Writes a gap record over what cannot be read. */
    GAP("mark the unreadable part as lost"),
    /** Ends the segment with a gap record, for records that are missing behind it. */
    GAP_AT_END("mark the missing records as lost"),
    /** Writes the segment's header. */
    HEADER("rewrite the segment's header"),
    /** Cuts the segment off. */
    CUT("truncate the segment there"),
    /** Takes the segment away. */
    DELETE("remove the segment"),
    /** Makes the segment's index anew. */
    INDEX("rebuild the segment's index"),
    /** Makes a segment that says that the records up to the next one are lost. */
    ONLY_GAP("create a segment that marks the missing records as lost");

    private final String text;

    Action(String text) {
      this.text = text;
    }

    /** What it does, as a part of a sentence. */
    public String text() {
      return text;
    }
  }
}
