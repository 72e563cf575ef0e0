package io.blipmq.journal.tool;

import io.blipmq.core.port.LogRecord;
import java.util.Optional;

/**
 * An unreadable range of a segment, as the offline tool finds it.
 *
 * @param segment the segment's first id
 * @param from the start of the range, in bytes
 * @param to the end of the range, exclusive
 * @param firstLostId the id of the first missing record
 * @param lostRecords the number of missing records; 0 if the segment alone does not show it
 * @param kind what is wrong
 * @param apparent the apparent content of the first record, if it can still be decoded
 */
public record DamagedStretch(
    long segment,
    long from,
    long to,
    long firstLostId,
    long lostRecords,
    Kind kind,
    Optional<LogRecord> apparent) {
  /** What is wrong with a stretch. */
  public enum Kind {
    /** The segment has no valid header. */
    HEADER,
    /** A checksum does not match, and valid records follow in the segment. */
    CHECKSUM,
    /** The checksum matches, but the record is malformed. */
    CONTENT,
    /** No valid record follows in the segment. At the end of the log, this is a torn tail. */
    END
  }
}
