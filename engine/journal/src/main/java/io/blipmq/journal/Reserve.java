package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.segment.Checkpoints;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A file that holds some of the disk's space. When the disk is full it is given up, and what it
 * held is for the broker's own records alone: what consumers settle, and checkpoints, which give
 * space back. Messages are refused until the disk has room for the reserve again. Any thread.
 *
 * <p>It is a file of its own, not spare blocks in a segment, because a checkpoint begins a new
 * segment. It is made again only when the disk has twice its size, or it would take the space that
 * the checkpoint needs.
 */
final class Reserve {
  /** Its file. */
  static final String NAME = "reserve";

  private static final Logger LOG = Logger.of(Reserve.class);
  private static final long MOST_USUAL_BYTES = 4L << 20;
  private static final int STEP_BYTES = 64 << 10;
  private static final long UNKNOWN = -1;

  private final Disk disk;
  private final Checkpoints checkpoints;
  private final long usualBytes;

  /** What the file holds. Guarded by this. */
  private long bytes = UNKNOWN;

  private volatile boolean spent;

  /** Whether the writer has seen to it once. */
  private boolean begun;

  Reserve(Disk disk, Checkpoints checkpoints, long segmentBytes) {
    this.disk = disk;
    this.checkpoints = checkpoints;
    this.usualBytes = Math.min(segmentBytes, MOST_USUAL_BYTES);
  }

  /** Whether the disk was full, and has had no room for it since. */
  boolean isSpent() {
    return spent;
  }

  /**
   * The log is about to take more than so many bytes: makes sure that the reserve is there before
   * messages can have filled the disk. A small log, which may never grow, does not pay for one. The
   * writer only.
   */
  void before(long usedBytes) {
    if (isDue(usedBytes)) {
      begun = true;
      keep();
    }
  }

  /** Whether {@link #before} has something to do, which takes long. The writer only. */
  boolean isDue(long usedBytes) {
    return !begun && usedBytes >= usualBytes;
  }

  /**
   * Sees to it that it is there, with room for two checkpoints, if the disk has twice what it
   * takes. On a smaller disk the first one is half of what is free.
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
   * The disk was full and takes something again: that is for the broker's own records until there
   * is room for the reserve too.
   */
  synchronized void afterFullDisk() {
    spent = true;
    keep();
  }

  /** Gives it up; false if there is nothing to give up. */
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
