package io.blipmq.journal.segment;

import io.blipmq.journal.disk.DiskFullException;
import io.blipmq.journal.disk.SegmentFile;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A segment that is open for writing. Only the writer writes and seals it; syncing and closing
 * require the {@code Syncer}'s lock.
 *
 * <p>Space is preallocated in steps by writing zeros ahead of the records. A sync then has to write
 * only the record's own pages, and not the file's size and block map too. A sparse file would not
 * help, because its blocks are allocated during the sync.
 *
 * <p>The steps keep startup quick and small journals small. Only writes that are synced at once
 * preallocate; the others would write everything to the disk twice. They {@link #pad} instead.
 */
public final class Segment {
  private static final long FIRST_STEP_BYTES = 256 << 10;
  private static final long MAX_STEP_BYTES = 4 << 20;

  private final long firstId;
  private final SegmentFile file;

  /** The position of the next write. Writer only. */
  private long end;

  /** The end of the preallocated space. Writer only. */
  private long allocated;

  /** Counts changes to the file, so that a sync can be skipped if there are none. */
  private volatile long changes;

  private volatile boolean sealed;

  /** The changes that the last sync covered; guarded by the syncer's lock. */
  private long syncedChanges;

  /** Wraps a file of {@code allocated} bytes whose records end at {@code end}. */
  public Segment(long firstId, SegmentFile file, long end, long allocated) {
    this.firstId = firstId;
    this.file = file;
    this.end = end;
    this.allocated = allocated;
  }

  public long firstId() {
    return firstId;
  }

  public long end() {
    return end;
  }

  /** Returns the size on disk, including preallocated space. */
  public long size() {
    return Math.max(end, allocated);
  }

  public void write(ByteBuffer source) throws IOException {
    int bytes = source.remaining();
    file.write(source, end);
    end += bytes;
    changed();
  }

  /**
   * Preallocates through {@code upTo}, and one step further if the limit allows.
   *
   * @param zeros a buffer of zeros, of any capacity
   */
  public void allocate(long upTo, long limit, ByteBuffer zeros) throws IOException {
    if (upTo > allocated) {
      allocated = size();
      long step = Math.clamp(allocated, FIRST_STEP_BYTES, MAX_STEP_BYTES);
      long target = Math.max(upTo, Math.min(limit, upTo + step));
      while (allocated < target) {
        zeros.clear().limit((int) Math.min(zeros.capacity(), target - allocated));
        file.write(zeros, allocated);
        allocated += zeros.limit();
      }
      changed();
    }
  }

  /**
   * Prepares for a write of {@code bytes} by extending the file with zeros, one aligned block at a
   * time. Linux then caches each block as one large page, which is cheaper to fill, sync and free
   * than the many small pages that unaligned appends get. Records replace nearly all zeros before a
   * sync, so the disk writes little more.
   *
   * <p>Padding is optional: on a full disk, the write itself may still fit.
   *
   * @param limit the position at which the zeros must end
   * @param block a buffer of zeros, whose capacity is the size of a block
   */
  public void pad(int bytes, long limit, ByteBuffer block) throws IOException {
    while (size() < Math.min(end + bytes, limit)) {
      long from = size();
      allocated = Math.min(limit, from - from % block.capacity() + block.capacity());
      try {
        file.write(block.clear().limit((int) (allocated - from)), from);
      } catch (DiskFullException e) {
        return;
      }
    }
  }

  /** Ends writing, and truncates the unused preallocated space. */
  public void seal() throws IOException {
    if (allocated > end) {
      file.truncate(end);
      allocated = end;
      changed();
    }
    sealed = true;
  }

  public boolean isSealed() {
    return sealed;
  }

  /** Syncs the file if it has changed, and returns whether it had. Requires the syncer's lock. */
  public boolean sync() throws IOException {
    long covered = changes;
    if (covered == syncedChanges) {
      return false;
    }
    file.sync();
    syncedChanges = covered;
    return true;
  }

  /** Requires the syncer's lock. */
  public void close() throws IOException {
    file.close();
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // only the writer changes it
  private void changed() {
    changes++;
  }
}
