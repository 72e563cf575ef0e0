package io.blipmq.core.topic;

import static io.blipmq.core.topic.HistoryPagePool.PAGE_BYTES;

import io.blipmq.api.Message;
import io.blipmq.core.port.Blocking;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A growing sequence of bytes on pages from the pool. Written under the partition's lock; any
 * thread may {@link #copy} the bytes of a visible message.
 *
 * <p><b>No reader can get bytes from a page that has a new owner.</b> A page never leaves this
 * class, except to the pool. Its cell is filled once, and is emptied for good before the pool gets
 * the page. A reader copies first, and keeps the copy only if the cell is still filled afterward.
 * The next owner's writes follow the emptying, and the reader's fence keeps its copying before its
 * check. So a copy with any byte of the next owner fails the check, as with a sequence lock.
 */
sealed class HistoryPages implements Message.PayloadReader permits PagedMessages {
  static final int MAX_BYTES = 256 << 10;

  private static final VarHandle CELL = MethodHandles.arrayElementVarHandle(byte[][].class);
  private static final int CACHE_LINE_BYTES = 64;

  private final HistoryPagePool pool;
  private final byte[] @Nullable [] pages;

  /** The pages from {@code freed} up to {@code taken} are still this object's. */
  private int taken;

  private int freed;
  private int end;

  /** The last page that was taken, while it is this object's. Only the writer may rely on it. */
  private byte @Nullable [] open;

  /** What the stored messages count, as far as the pool knows it and beyond that. */
  private int reportedBytes;

  private int unreportedBytes;

  /** Keeps the compiler from dropping loads. */
  @SuppressWarnings("unused")
  private int prefetched;

  HistoryPages(HistoryPagePool pool, int maxPages) {
    this.pool = pool;
    this.pages = new byte[Math.min(maxPages, MAX_BYTES / PAGE_BYTES)][];
  }

  /** Returns the position of the next byte. */
  final int end() {
    return end;
  }

  /** Makes room for a message that counts {@code memoryBytes}; false if there is none. */
  final boolean reserve(int length, int memoryBytes) {
    while (end + length > taken * PAGE_BYTES) {
      if (taken == pages.length) {
        return false;
      }
      byte[] page = pool.take(unreportedBytes);
      reportedBytes += unreportedBytes;
      unreportedBytes = 0;
      if (page == null) {
        return false;
      }
      pages[taken++] = page;
      open = page;
      // Loading a whole page at once is faster than loading it message by message.
      prefetched = prefetch(page, 0, PAGE_BYTES);
    }
    unreportedBytes += memoryBytes;
    return true;
  }

  /** Appends bytes for which there is room. */
  @Override
  public final void read(byte[] array, int start, int length) {
    for (int done = 0; done < length; ) {
      int part = Math.min(length - done, PAGE_BYTES - end % PAGE_BYTES);
      int index = end / PAGE_BYTES;
      byte[] page = Objects.requireNonNull(index == taken - 1 ? open : pages[index]);
      System.arraycopy(array, start + done, page, end % PAGE_BYTES, part);
      done += part;
      end += part;
    }
  }

  /** Returns a copy of some bytes; null if one of their pages has been freed. */
  final byte @Nullable [] copy(int start, int length) {
    byte[] copy = new byte[length];
    for (int done = 0; done < length; ) {
      int at = start + done;
      int part = Math.min(length - done, PAGE_BYTES - at % PAGE_BYTES);
      byte[] page = (byte[]) CELL.getAcquire(pages, at / PAGE_BYTES);
      if (page == null) {
        return null;
      }
      System.arraycopy(page, at % PAGE_BYTES, copy, done, part);
      VarHandle.acquireFence();
      if (CELL.getAcquire(pages, at / PAGE_BYTES) == null) {
        return null;
      }
      done += part;
    }
    return copy;
  }

  /** Frees the pages that have no byte from a position on. The next byte then begins a new page. */
  final void freeBefore(int position) {
    int until = position == end ? taken : position / PAGE_BYTES;
    end = Math.max(end, until * PAGE_BYTES);
    if (until == taken) {
      open = null;
    }
    for (; freed < until; freed++) {
      byte[] page = Objects.requireNonNull(pages[freed]);
      CELL.setRelease(pages, freed, (byte[]) null);
      VarHandle.storeStoreFence();
      pool.give(page);
    }
    report(0);
  }

  /** Leaves the pages to the collector, so they stay readable. Nothing may be appended anymore. */
  final void abandon() {
    if (freed < taken) {
      Blocking.reached(HistoryPagePool.Path.ABANDONED_PAGE);
    }
    report(taken - freed);
    freed = taken;
  }

  /** Tells the pool what the messages in the last page count, because no more will follow. */
  final void seal() {
    pool.counted(unreportedBytes);
    reportedBytes += unreportedBytes;
    unreportedBytes = 0;
  }

  private void report(int abandoned) {
    pool.left(reportedBytes, abandoned);
    reportedBytes = 0;
    unreportedBytes = 0;
  }

  /** Returns its part of the pool's uncounted memory. */
  final long uncountedBytes() {
    return (long) (taken - freed) * PAGE_BYTES - reportedBytes;
  }

  /** Loads the memory that the next bytes will take. Any thread. */
  final int prefetch(int length) {
    byte[] page = open;
    return page == null ? 0 : prefetch(page, end % PAGE_BYTES, length);
  }

  private static int prefetch(byte[] page, int start, int length) {
    int sum = 0;
    // The processor predicts this loop, because its length is the same for all topics of a batch.
    for (int i = 0; i < length + CACHE_LINE_BYTES; i += CACHE_LINE_BYTES) {
      sum += page[Math.min(start + i, PAGE_BYTES - 1)];
    }
    return sum;
  }
}
