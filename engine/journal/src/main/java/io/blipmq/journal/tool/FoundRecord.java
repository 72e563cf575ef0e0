package io.blipmq.journal.tool;

import io.blipmq.core.port.LogRecord;

/**
 * A valid record as the offline tool finds it in a segment.
 *
 * @param segment the segment's first id
 * @param position its position in the segment, in bytes
 * @param bytes its size, including the header
 * @param id its id
 * @param content its decoded content
 */
public record FoundRecord(long segment, long position, int bytes, long id, Content content) {
  /** What a record holds. */
  public sealed interface Content {
    /** A record of the engine. */
    record Stored(LogRecord record) implements Content {}

    /** Replaces damaged bytes. The ids from its own up to the next record's are lost. */
    record Gap() implements Content {}

    /** A sync mark: the log was synced through that id. */
    record Synced(long throughId) implements Content {}

    /** A checkpoint's list of earlier segments, reduced to their number. */
    record Segments(int count) implements Content {}
  }
}
