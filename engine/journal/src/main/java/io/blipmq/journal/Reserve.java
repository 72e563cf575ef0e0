package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.segment.Checkpoints;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A file that reserves disk space. When the disk is full, the file is deleted, and its space is
 * used only for settlements and checkpoints, which free more space. Messages are refused until the
 * disk has room for the reserve again. Thread-safe.
 *
 * <p>It is a separate file, not spare blocks in a segment, because a checkpoint begins a new
 * segment. It is created again only when twice its size is free, or it would take the space that
 * the checkpoint needs.
 */
final class Reserve {
  static final String NAME = "reserve";

  private static final Logger LOG = Logger.of(Reserve.class);
  private static final long MAX_DEFAULT_BYTES = 4L << 20;
  private static final int STEP_BYTES = 64 << 10;
  private static final long UNKNOWN = -1;

  private final Disk disk;
  private final Checkpoints checkpoints;
  private final long usualBytes;

  /** The size of the file. Guarded by this. */
  private long bytes = UNKNOWN;

  private volatile boolean spent;

  /** Whether the writer has made its first attempt to create the file. */
  private boolean begun;

  Reserve(Disk disk, Checkpoints checkpoints, long segmentBytes) {
    this.disk = disk;
    this.checkpoints = checkpoints;
    this.usualBytes = Math.min(segmentBytes, MAX_DEFAULT_BYTES);
  }

  /** Returns whether the disk was full, and has had no room for the reserve since. */
  boolean isSpent() {
    return spent;
  }

  /**
   * Creates the reserve before a write, once the log has reached a certain size and before messages
   * can fill the disk. A small log, which may never grow, has none. Writer only.
   */
  void before(long usedBytes) {
    if (isDue(usedBytes)) {
      begun = true;
      keep();
    }
  }

  /** Returns whether {@link #before} would create the file, which is slow. Writer only. */
  boolean isDue(long usedBytes) {
    return !begun && usedBytes >= usualBytes;
  }

  /**
   * Creates or grows the file to hold two checkpoints, if twice that much space is free. On a
   * smaller disk, the first reserve takes half of the free space.
   */
  synchronized void keep() {
    long wanted = Math.max(usualBytes, 2 * checkpoints.lastBytes());
    try {
      if (held() < wanted) {
        long half = disk.freeBytes() / 2;
        if (half >= wanted || (held() == 0 && !spent && half >= STEP_BYTES)) {
          take(Math.min(half, wanted));
        }
      }
    } catch (IOException e) {
      LOG.warn("event=journal_reserve_failed folder={} reason=\"{}\"", disk.place(), e.toString());
      return;
    }
    if (spent && bytes >= wanted) {
      spent = false;
      LOG.warn("event=journal_reserve_again folder={} bytes={}", disk.place(), bytes);
    }
  }

  /**
   * Notes that a full disk accepts writes again. Messages stay refused until there is also room for
   * the reserve.
   */
  synchronized void afterFullDisk() {
    spent = true;
    keep();
  }

  /** Deletes the file; returns false if that frees nothing. */
  synchronized boolean spend() {
    try {
      if (held() == 0) {
        return false;
      }
      disk.delete(NAME);
    } catch (IOException e) {
      return false;
    }
    LOG.warn("event=journal_reserve_spent folder={} bytes={}", disk.place(), bytes);
    bytes = 0;
    spent = true;
    return true;
  }

  private long held() throws IOException {
    if (bytes == UNKNOWN) {
      bytes = disk.holds(NAME) ? size() : 0;
    }
    return bytes;
  }

  private long size() throws IOException {
    try (SegmentFile file = disk.open(NAME)) {
      return file.size();
    }
  }

  private void take(long wanted) throws IOException {
    bytes = UNKNOWN;
    try (SegmentFile file = disk.create(NAME)) {
      long at = 0;
      while (at < wanted) {
        ByteBuffer zeros = ByteBuffer.allocate((int) Math.min(STEP_BYTES, wanted - at));
        int length = zeros.remaining();
        file.write(zeros, at);
        at += length;
      }
      bytes = at;
    }
  }
}
