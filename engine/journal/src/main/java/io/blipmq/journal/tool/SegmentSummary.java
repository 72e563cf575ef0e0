package io.blipmq.journal.tool;

/**
 * A summary of a segment's contents.
 *
 * @param segment the id of its first record
 * @param file its file name
 * @param bytes its size on disk
 * @param records the number of valid records
 * @param messages the number of messages in them
 * @param firstMillis the earliest creation time of its messages, in milliseconds since 1970; 0 if
 *     none has one
 * @param lastMillis the latest creation time
 * @param checkpoint the number of the checkpoint that begins it; 0 if none does
 * @param checkpointComplete whether the log has that checkpoint's end
 * @param index the state of its index
 * @param syncedThrough the highest id in its sync marks; 0 if it has none
 * @param damages the number of unreadable ranges
 */
public record SegmentSummary(
    long segment,
    String file,
    long bytes,
    long records,
    long messages,
    long firstMillis,
    long lastMillis,
    long checkpoint,
    boolean checkpointComplete,
    IndexState index,
    long syncedThrough,
    long damages) {
  SegmentSummary withCheckpointComplete() {
    return new SegmentSummary(
        segment,
        file,
        bytes,
        records,
        messages,
        firstMillis,
        lastMillis,
        checkpoint,
        true,
        index,
        syncedThrough,
        damages);
  }
}
