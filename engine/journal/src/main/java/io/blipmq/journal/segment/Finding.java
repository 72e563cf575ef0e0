package io.blipmq.journal.segment;

/**
 * Damage or another irregularity in a journal's folder. A start and the offline tool both describe
 * what they find in this form.
 *
 * @param kind the kind of irregularity
 * @param segment the first id of the affected segment
 * @param from the start of the affected range, in bytes
 * @param to the end of the range; equal to {@code from} if the bytes are missing
 * @param firstLostId the id of the first missing record
 * @param lostRecords the number of missing records; 0 for none or unknown
 * @param apparent the apparent content of the lost record; empty if unknown
 */
public record Finding(
    Kind kind,
    long segment,
    long from,
    long to,
    long firstLostId,
    long lostRecords,
    String apparent) {
  /** The kinds of findings. */
  public enum Kind {
    /** The segment has no valid header. */
    HEADER(true, "the segment's header cannot be read"),
    /** A record's checksum does not match. */
    CHECKSUM(true, "a checksum is wrong"),
    /** A record has a matching checksum, but is malformed. */
    CONTENT(true, "a record is malformed"),
    /** No valid record follows in the segment. At the end of the log, this is a torn tail. */
    END(true, "the end of the segment cannot be read"),
    /** Records between two segments are missing. */
    MISSING(true, "a segment, or the end of one, is missing"),
    /** A segment that the last checkpoint lists is missing, too short, or replaced. */
    LOST(true, "a segment is missing, too short, or not the one that the last checkpoint lists"),
    /** The segment has ids that an earlier one has. */
    REPEATED(true, "an earlier segment has the same record ids"),
    /** The last write was incomplete; it was never confirmed as durable. */
    TORN_TAIL(false, "the last write was not complete"),
    /** Records of the last clean stop are missing at the end. No recovery policy refuses that. */
    LOST_END(false, "the journal ends earlier than it did at its last clean stop"),
    /** A power cut left a hole in unsynced data. Nothing from there on was durable. */
    UNSYNCED(false, "unsynced data is incomplete after a power cut"),
    /** Segments were reclaimed because they were no longer needed. */
    DELETED(false, "segments that were no longer needed were deleted"),
    /** A sealed segment has no index. */
    NO_INDEX(false, "the segment has no index"),
    /** The index of a sealed segment is corrupt. */
    BAD_INDEX(false, "the segment's index cannot be read");

    private final boolean damage;
    private final String text;

    Kind(boolean damage, String text) {
      this.damage = damage;
      this.text = text;
    }

    /** Returns whether durable data is lost in a way that strict recovery refuses. */
    public boolean isDamage() {
      return damage;
    }

    /** Returns whether durable data is lost, or would be lost at the next start. */
    public boolean isLoss() {
      return damage || this == LOST_END;
    }

    /** Returns a description, without a final period. */
    public String text() {
      return text;
    }
  }

  /** Creates a finding whose content is unknown. */
  public Finding(Kind kind, long segment, long from, long to, long firstLostId, long lostRecords) {
    this(kind, segment, from, to, firstLostId, lostRecords, "");
  }

  /** Returns a finding that loses no record, about a segment's first bytes. */
  public static Finding atStart(Kind kind, long segment, long bytes) {
    return new Finding(kind, segment, 0, bytes, segment, 0);
  }

  /** Returns this finding with another verdict. */
  public Finding as(Kind verdict) {
    return new Finding(verdict, segment, from, to, firstLostId, lostRecords, apparent);
  }

  /** Returns this finding with an apparent content. */
  public Finding appearingAs(String content) {
    return new Finding(kind, segment, from, to, firstLostId, lostRecords, content);
  }

  /** Describes the lost records. */
  public String lost() {
    if (lostRecords == 0) {
      return "no record is lost, as far as can be told";
    }
    return lostRecords == 1
        ? "record " + firstLostId + " is lost"
        : "records " + firstLostId + " to " + (firstLostId + lostRecords - 1) + " are lost";
  }
}
