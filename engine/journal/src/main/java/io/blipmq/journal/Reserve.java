package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.segment.Checkpoints;
import java.io.IOException;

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

  private final Disk disk;
  private final Checkpoints checkpoints;
  private final long usualBytes;

  /** Guarded by this. */
  private final ZeroFile file;

  private volatile boolean spent;
  private volatile boolean postponed;
  private volatile long missingBytes;

  /** Whether the writer has made its first attempt to create the file. */
  private boolean begun;

  Reserve(Disk disk, Checkpoints checkpoints, long segmentBytes) {
    this.disk = disk;
    this.checkpoints = checkpoints;
    this.file = new ZeroFile(disk, NAME);
    this.usualBytes = Math.min(segmentBytes, MAX_DEFAULT_BYTES);
  }

  /** Returns whether the disk was full, and has had no room for the reserve since. */
  boolean isSpent() {
    return spent;
  }

  /** Returns how much more free space a spent reserve needed at the last attempt. */
  long missingBytes() {
    return missingBytes;
  }

  /** Returns the size that the file should have: enough for two checkpoints. */
  long wantedBytes() {
    return Math.max(usualBytes, 2 * checkpoints.lastBytes());
  }

  /** Returns whether half of a spent reserve would still be free after writing that many bytes. */
  boolean canSpare(long bytes) {
    try {
      return disk.freeBytes() - bytes >= wantedBytes() / 2;
    } catch (IOException e) {
      return false;
    }
  }

  /** Keeps a spent reserve from being created again, while a compaction needs the free space. */
  void postpone(boolean postpone) {
    postponed = postpone;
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
   * Creates or grows the file, if twice its size is free. On a smaller disk, the first reserve
   * takes half of the free space.
   */
  synchronized void keep() {
    long wanted = wantedBytes();
    try {
      if (file.bytes() < wanted && !postponed) {
        long half = disk.freeBytes() / 2;
        if (half >= wanted || (file.bytes() == 0 && !spent && half >= ZeroFile.STEP_BYTES)) {
          file.resize(Math.min(half, wanted));
        } else {
          missingBytes = 2 * (wanted - half);
        }
      }
      if (spent && file.bytes() >= wanted) {
        spent = false;
        LOG.warn("event=journal_reserve_again folder={} bytes={}", disk.place(), file.bytes());
      }
    } catch (IOException e) {
      LOG.warn("event=journal_reserve_failed folder={} reason=\"{}\"", disk.place(), e.toString());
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
    long bytes;
    try {
      bytes = file.bytes();
      if (bytes == 0) {
        return false;
      }
      file.resize(0);
    } catch (IOException e) {
      return false;
    }
    LOG.warn("event=journal_reserve_spent folder={} bytes={}", disk.place(), bytes);
    missingBytes = 2 * wantedBytes() - bytes;
    spent = true;
    return true;
  }
}
