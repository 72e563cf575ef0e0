package io.blipmq.journal.recovery;

import io.blipmq.journal.segment.Finding;

/** The change to a journal that resolves a finding. {@link Salvage} makes it. */
public enum Remedy {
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

  Remedy(String text) {
    this.text = text;
  }

  /**
   * Returns the remedy for a finding.
   *
   * @throws IllegalArgumentException for segments that were deleted on purpose
   */
  public static Remedy of(Finding finding) {
    return switch (finding.kind()) {
      case HEADER -> HEADER;
      case CHECKSUM, CONTENT -> GAP;
      case END, TORN_TAIL -> CUT;
      case MISSING, LOST -> finding.from() == 0 ? ONLY_GAP : GAP_AT_END;
      case UNSYNCED -> finding.from() == 0 ? DELETE : CUT;
      case REPEATED -> DELETE;
      case LOST_END -> ACCEPT_END;
      case NO_INDEX, BAD_INDEX -> INDEX;
      case DELETED -> throw new IllegalArgumentException(finding + " needs no remedy");
    };
  }

  /** Describes the change, as a phrase. */
  public String text() {
    return text;
  }
}
