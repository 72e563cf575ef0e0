package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import java.io.IOException;

/**
 * A file that reserves the disk space for one compaction, which must write its copy before it frees
 * anything. On a full disk the space is lent to a copy, and taken back before messages are accepted
 * again. Reading thread only.
 *
 * <p>It is not a part of the {@link Reserve}, because publishers would take its space as soon as
 * the reserve is spent.
 */
final class CopyReserve {
  static final String NAME = "reserve-compaction";

  private static final Logger LOG = Logger.of(CopyReserve.class);

  /** The file grows by this fraction of a segment, up to a little more than the largest copy. */
  private static final int STEPS_IN_SEGMENT = 16;

  private static final int MAX_STEPS = 13;

  /** It is no larger than this fraction of the log. */
  private static final int LOG_FRACTION = 4;

  private final Disk disk;
  private final ZeroFile file;
  private final Reserve reserve;
  private final long stepBytes;
  private boolean lent;
  private long lentBytes;

  CopyReserve(Disk disk, Reserve reserve, long segmentBytes) {
    this.disk = disk;
    this.reserve = reserve;
    file = new ZeroFile(disk, NAME);
    stepBytes = Math.max(1, segmentBytes / STEPS_IN_SEGMENT);
  }

  /**
   * Takes back what it has lent, and adjusts the file to the log's size. It leaves at least as much
   * free space as it takes. Call it only while no copy is being written.
   */
  void keep(long usedBytes) {
    long wanted = Math.min(MAX_STEPS, usedBytes / LOG_FRACTION / stepBytes) * stepBytes;
    try {
      long held = file.bytes();
      if (held > 2 * wanted) {
        file.resize(wanted);
      } else if (held < wanted) {
        long free = disk.freeBytes();
        long affordable = (free - 2 * reserve.wantedBytes()) / 2 + held / 2;
        long bytes = Math.max(affordable / stepBytes * stepBytes, Math.min(lentBytes, spare(free)));
        file.resize(Math.clamp(bytes, held, wanted));
      }
    } catch (IOException e) {
      LOG.warn("event=journal_reserve_failed folder={} reason=\"{}\"", disk.place(), e.toString());
    }
    if (lent) {
      lent = false;
      lentBytes = 0;
      reserve.postpone(false);
      reserve.keep();
    }
  }

  /** Returns the free space that acknowledgements and checkpoints can do without. */
  private long spare(long freeBytes) {
    return Math.max(freeBytes / 2, freeBytes - reserve.wantedBytes() / 2);
  }

  /** Returns the most space that a copy can get on a full disk. */
  long roomBytes(long freeBytes) throws IOException {
    return spare(freeBytes) + file.bytes();
  }

  /** Deletes the file, and keeps publishers from the free space until the next {@link #keep}. */
  void lend() throws IOException {
    lent = true;
    lentBytes = file.bytes();
    reserve.postpone(true);
    file.resize(0);
  }
}
