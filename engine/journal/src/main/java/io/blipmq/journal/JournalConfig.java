package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.internal.JournalFiles;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The settings of a journal. Immutable.
 *
 * @param folder the journal's folder, which is created if necessary
 * @param policy when to sync
 * @param segmentBytes the size of a full segment; a larger record gets a segment of its own
 * @param maxBytes the disk space beyond which publishes are refused as storage full; 0 for no limit
 * @param historyPercent the share of {@code maxBytes}, or of the disk if there is no limit, for
 *     messages that are kept only for future groups
 * @param recovery how damage is handled at startup
 * @param outstandingBytes the memory for unwritten records beyond which publishes are refused as
 *     queue full
 * @param retryInterval how long to wait after the disk was full before an append tries it again
 * @param nanos the monotonic clock
 * @param check how the sealed segments are checked in the background
 */
public record JournalConfig(
    Path folder,
    FsyncPolicy policy,
    long segmentBytes,
    long maxBytes,
    int historyPercent,
    RecoveryPolicy recovery,
    long outstandingBytes,
    Duration retryInterval,
    LongSupplier nanos,
    CheckPolicy check) {
  public static final int DEFAULT_HISTORY_PERCENT = 10;

  /** The default size limit, 10 GiB, on a disk that is at least twice as large. */
  public static final long DEFAULT_MAX_BYTES = 10L << 30;

  /** With fewer segments, the last two checkpoints and the records between them would not fit. */
  public static final int MIN_SEGMENTS = 8;

  /** The minimum segment size. */
  public static final long MIN_SEGMENT_BYTES = 4_096;

  public JournalConfig {
    if (segmentBytes < MIN_SEGMENT_BYTES) {
      throw new BlipException.InvalidRequest(
          "segments of " + segmentBytes + " bytes; use " + MIN_SEGMENT_BYTES + " or more");
    }
    if (maxBytes != 0 && maxBytes < segmentBytes) {
      throw new BlipException.InvalidRequest(
          "max_bytes "
              + maxBytes
              + "; use 0 for no limit, or "
              + segmentBytes
              + " (one segment) or more");
    }
    if (outstandingBytes < 1) {
      throw new BlipException.InvalidRequest(
          outstandingBytes + " outstanding bytes; use 1 or more");
    }
    if (retryInterval.isNegative()) {
      throw new BlipException.InvalidRequest(
          "retry interval " + retryInterval + "; use zero or more");
    }
  }

  /**
   * Returns the default size limit: {@link #DEFAULT_MAX_BYTES}, or half of the disk if that is
   * less, but at least {@value #MIN_SEGMENTS} segments.
   */
  public static long defaultMaxBytes(Path folder, long segmentBytes) {
    long max = Math.min(DEFAULT_MAX_BYTES, diskBytes(folder.toAbsolutePath()) / 2);
    return Math.max(max, MIN_SEGMENTS * segmentBytes);
  }

  private static long diskBytes(Path folder) {
    Path there = folder;
    while (there.getParent() != null && !Files.exists(there)) {
      there = there.getParent();
    }
    try {
      long bytes = JournalFiles.space(there).totalBytes();
      return bytes > 0 ? bytes : Long.MAX_VALUE;
    } catch (IOException e) {
      return Long.MAX_VALUE;
    }
  }

  /**
   * Returns the defaults: 64 MiB segments, salvage, 128 MiB outstanding, and a retry every second.
   */
  public static JournalConfig of(Path folder, FsyncPolicy policy) {
    return new JournalConfig(
        folder,
        policy,
        64L << 20,
        0,
        DEFAULT_HISTORY_PERCENT,
        RecoveryPolicy.SALVAGE,
        128L << 20,
        Duration.ofSeconds(1),
        System::nanoTime,
        CheckPolicy.DEFAULT);
  }

  public JournalConfig withPolicy(FsyncPolicy choice) {
    return new JournalConfig(
        folder,
        choice,
        segmentBytes,
        maxBytes,
        historyPercent,
        recovery,
        outstandingBytes,
        retryInterval,
        nanos,
        check);
  }

  public JournalConfig withSegmentBytes(long bytes) {
    return new JournalConfig(
        folder,
        policy,
        bytes,
        maxBytes,
        historyPercent,
        recovery,
        outstandingBytes,
        retryInterval,
        nanos,
        check);
  }

  public JournalConfig withMaxBytes(long bytes) {
    return new JournalConfig(
        folder,
        policy,
        segmentBytes,
        bytes,
        historyPercent,
        recovery,
        outstandingBytes,
        retryInterval,
        nanos,
        check);
  }

  public JournalConfig withHistoryPercent(int percent) {
    return new JournalConfig(
        folder,
        policy,
        segmentBytes,
        maxBytes,
        percent,
        recovery,
        outstandingBytes,
        retryInterval,
        nanos,
        check);
  }

  public JournalConfig withRecovery(RecoveryPolicy choice) {
    return new JournalConfig(
        folder,
        policy,
        segmentBytes,
        maxBytes,
        historyPercent,
        choice,
        outstandingBytes,
        retryInterval,
        nanos,
        check);
  }

  public JournalConfig withRetryInterval(Duration interval) {
    return new JournalConfig(
        folder,
        policy,
        segmentBytes,
        maxBytes,
        historyPercent,
        recovery,
        outstandingBytes,
        interval,
        nanos,
        check);
  }

  public JournalConfig withCheck(CheckPolicy choice) {
    return new JournalConfig(
        folder,
        policy,
        segmentBytes,
        maxBytes,
        historyPercent,
        recovery,
        outstandingBytes,
        retryInterval,
        nanos,
        choice);
  }

  public JournalConfig withNanos(LongSupplier clock) {
    return new JournalConfig(
        folder,
        policy,
        segmentBytes,
        maxBytes,
        historyPercent,
        recovery,
        outstandingBytes,
        retryInterval,
        clock,
        check);
  }
}
