package io.blipmq.core.port;

/**
 * A log's counters since it was opened.
 *
 * @param appends records appended
 * @param bytes bytes appended, with all framing
 * @param writes write calls, each of which may carry many records
 * @param syncMaxNanos the longest sync
 * @param storedBytes the log's size on disk
 * @param maxBytes its size limit; 0 if there is none
 * @param historyBytes the part that is kept only for future groups
 * @param unneededBytes the part that is kept only for replay at startup; two checkpoints free it
 * @param sinceCheckpointBytes how much a restart would replay after the last checkpoint
 * @param checkpointDue whether it is time for another checkpoint
 * @param compactions what compaction has done
 */
public record LogStats(
    long appends,
    long bytes,
    long writes,
    long syncMaxNanos,
    long storedBytes,
    long maxBytes,
    long historyBytes,
    long unneededBytes,
    long sinceCheckpointBytes,
    boolean checkpointDue,
    Compactions compactions) {

  /**
   * The work of compaction.
   *
   * @param count completed compactions
   * @param writtenBytes bytes copied, also by compactions that were given up
   * @param freedBytes disk space gained
   */
  public record Compactions(long count, long writtenBytes, long freedBytes) {
    public static final Compactions NONE = new Compactions(0, 0, 0);
  }

  /** The counters of an unused log: all zero. */
  public static final LogStats NONE =
      new LogStats(0, 0, 0, 0, 0, 0, 0, 0, 0, false, Compactions.NONE);

  /** Returns a copy with another {@link #sinceCheckpointBytes}. */
  public LogStats withSinceCheckpointBytes(long sinceCheckpoint) {
    return new LogStats(
        appends,
        bytes,
        writes,
        syncMaxNanos,
        storedBytes,
        maxBytes,
        historyBytes,
        unneededBytes,
        sinceCheckpoint,
        checkpointDue,
        compactions);
  }
}
