package io.blipmq.journal;

import io.blipmq.journal.segment.LogSegments;
import java.util.function.LongSupplier;

/**
 * Decides whether publishers wait for space instead of being refused. They do if the log is about
 * to reach its limit, and only because history and unneeded records are not freed yet. Thread-safe.
 */
final class AwaitedRoom {
  /** If no room is made for this long, nobody waits until there is room again. */
  private static final long PATIENCE_NANOS = 5_000_000_000L;

  private final LongSupplier nanos;
  private final LogSegments log;

  /** A little below the limit, because the sizes are estimates and publishers ask concurrently. */
  private final long markBytes;

  /** A log that must keep more than this is full, and waiting would not help. */
  private final long maxKeptBytes;

  private volatile long keptBytes;

  /** The largest size that was asked for since {@code sinceNanos}; 0 if there is room. */
  private volatile long askedBytes;

  private long sinceNanos;

  AwaitedRoom(JournalConfig config, LogSegments log) {
    long maxBytes = config.maxBytes();
    nanos = config.nanos();
    this.log = log;
    markBytes =
        maxBytes == 0 ? Long.MAX_VALUE : maxBytes - Math.min(maxBytes / 16, config.segmentBytes());
    maxKeptBytes = maxBytes / 10 * 9;
  }

  /** Returns whether new messages should wait, behind those that are not written yet. */
  boolean ask(long bytes, long unwrittenBytes) {
    if (askedBytes > 0) {
      forgetIfOver();
    }
    return isWorthWaiting(bytes, unwrittenBytes) && note(bytes);
  }

  private boolean isWorthWaiting(long bytes, long unwrittenBytes) {
    return log.usedBytes() + unwrittenBytes + bytes > markBytes
        && keptBytes + bytes <= maxKeptBytes;
  }

  private synchronized boolean note(long bytes) {
    long now = nanos.getAsLong();
    if (askedBytes == 0) {
      sinceNanos = now;
    }
    askedBytes = Math.max(askedBytes, bytes);
    return now - sinceNanos < PATIENCE_NANOS;
  }

  private synchronized void forgetIfOver() {
    askedBytes = bytes();
  }

  /** Returns the size of the messages for which room is wanted; 0 if there are none. */
  long bytes() {
    long asked = askedBytes;
    return asked > 0 && isWorthWaiting(asked, 0) ? asked : 0;
  }

  /** Sets the bytes that the last reclaim round saw no way to free. */
  void found(long kept) {
    keptBytes = kept;
    forgetIfOver();
  }
}
