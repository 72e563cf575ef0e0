package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.Environment;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One ring of recycled pages, into which many busy partitions copy their messages. The collector
 * then never copies those messages, because their objects die young. Any thread.
 *
 * <pre>
 *            start                                   end
 *   ─ ─ ─ ─ ─ ▐█████████│█████████│█████████│████▌
 *    recycled   oldest                        open     a position never repeats
 * </pre>
 *
 * <p><b>The ring loses nothing.</b> The {@link RingSlots} of a chunk own the page of their first
 * record. A page is recycled only when it is the oldest, and each of its owners has been released
 * or has moved its messages back into objects. {@link HistoryBudget} alone decides what is kept.
 *
 * <p><b>No reader gets another message's bytes.</b> A page's next record is written after {@code
 * start} has passed the page. A reader copies first, and keeps the copy only if {@code start} has
 * not passed it afterward. Its fence keeps the copying before the check, as with a sequence lock.
 *
 * <p>Messages count with their usual size, wherever they are. The pages are not counted again, so
 * they take only the part of the memory limit that nothing else uses.
 *
 * <p>The ring's lock is taken last. Moving messages out takes their partition's lock, so {@link
 * #makeRoom} must be called without any partition's lock.
 */
public final class HistoryRing {
  private static final int PAGE_BYTES = 128 << 10;
  private static final int MIN_PAGE_BYTES = 2 << 10;

  /** Positions within one chunk must differ by less than 2 GiB. */
  private static final long MAX_BYTES = 1 << 30;

  /** The room that is made ahead, because a publisher cannot wait for it. */
  private static final int SPARE_PAGES = 2;

  /** Free pages stay if so many rounds would use them, because new ones burden the collector. */
  private static final int KEPT_ROUNDS = 64;

  /** The rare paths, which the simulations must reach. */
  public enum Path {
    RECYCLED_PAGE,
    RELEASED_RECORDS,
    MOVED_OUT_OF_RING,
    CUT_OFF_LENT_RECORDS,
    ABANDONED_RECORDS,
    REFUSED_IN_RING
  }

  private static final class Page implements Message.PayloadReader {
    final byte[] array;
    int used;

    Page(int size) {
      array = new byte[size];
    }

    @Override
    public void read(byte[] from, int start, int length) {
      System.arraycopy(from, start, array, used, length);
      used += length;
    }
  }

  final SharedMessages largeMessages = new SharedMessages();

  private final MemoryBudget budget;
  private final int pageShift;

  /** The pages by number, modulo the length. Written under the lock. */
  private final @Nullable Page[] pages;

  /**
   * The ends of the list of owners, which is in the order of their first records. Each leaves as
   * soon as its chunk stops counting, because it keeps far more memory alive than its records take.
   */
  @GuardedBy("this")
  private @Nullable RingSlots oldest;

  @GuardedBy("this")
  private @Nullable RingSlots newest;

  /** The number of the oldest page. Written under the lock. */
  private volatile long start;

  /** The number after that of the newest page. */
  @GuardedBy("this")
  private long end;

  @GuardedBy("this")
  private @Nullable Page open;

  @GuardedBy("this")
  private long roundEnd;

  private volatile int maxPages;
  private volatile boolean crowded;

  /** Creates a ring of at most so many bytes, which takes nothing until it is enabled. */
  public HistoryRing(MemoryBudget budget, long maxBytes, Environment environment) {
    int pageBytes = Math.max(MIN_PAGE_BYTES, environment.limit(PAGE_BYTES));
    this.budget = budget;
    this.pageShift = Integer.numberOfTrailingZeros(Integer.highestOneBit(pageBytes));
    this.pages = new Page[(int) (Math.min(maxBytes, MAX_BYTES) >> pageShift) + 1];
  }

  /** Lets the ring take up to so many bytes, within its own maximum; 0 empties it. */
  public void limit(long bytes) {
    maxPages = (int) Math.min(pages.length - 1, bytes >> pageShift);
    crowded = true;
  }

  boolean isEnabled() {
    return maxPages > SPARE_PAGES;
  }

  /** Returns the memory of its pages. */
  public synchronized long bytes() {
    return (end - start) << pageShift;
  }

  /** Returns how many pages have been recycled or given back. */
  public long recycledPages() {
    return start;
  }

  /**
   * Appends a record: a prefix, and a message's payload. Requires the lock of its partition.
   *
   * @param owner the slots that get their first record; null for a later one
   * @return the record's position; negative if there is no room for it
   */
  synchronized long append(byte[] prefix, Message message, @Nullable RingSlots owner) {
    int length = prefix.length + message.size();
    Page page = open;
    if (page == null || page.used + length >= 1 << pageShift) {
      page = length < 1 << pageShift ? nextPage() : null;
      if (page == null) {
        return -1;
      }
    }
    long position = ((end - 1) << pageShift) + page.used;
    if (prefix.length > 0) {
      page.read(prefix, 0, prefix.length);
    }
    message.readPayload(page);
    if (owner != null) {
      owner.firstPage = end - 1;
      remember(owner);
    }
    return position;
  }

  @GuardedBy("this")
  private @Nullable Page nextPage() {
    open = null;
    Page page;
    if (start < end && ownerBefore(start + 1) == null) {
      page = removeOldest();
      Blocking.reached(Path.RECYCLED_PAGE);
    } else if (end - start < allowedPages()) {
      page = new Page(1 << pageShift);
    } else {
      crowded = true;
      return null;
    }
    pages[cell(end++)] = page;
    open = page;
    if (end - start > allowedPages() - SPARE_PAGES) {
      crowded = true;
    }
    return page;
  }

  private long allowedPages() {
    return Math.min(maxPages, (budget.limitBytes() - budget.usedBytes()) >> pageShift);
  }

  private int cell(long page) {
    return (int) (page % pages.length);
  }

  /** Returns the oldest owner if it needs a page before this one; otherwise null. */
  @GuardedBy("this")
  private @Nullable RingSlots ownerBefore(long page) {
    return oldest != null && oldest.firstPage < page ? oldest : null;
  }

  @GuardedBy("this")
  private void remember(RingSlots owner) {
    owner.older = newest;
    if (newest == null) {
      oldest = owner;
    } else {
      newest.newer = owner;
    }
    newest = owner;
  }

  /** Lets the pages of an owner be recycled. Call it once. */
  synchronized void forget(RingSlots owner) {
    RingSlots before = owner.older;
    RingSlots after = owner.newer;
    assert before != null || oldest == owner;
    if (before == null) {
      oldest = after;
    } else {
      before.newer = after;
    }
    if (after == null) {
      newest = before;
    } else {
      after.older = before;
    }
    owner.older = null;
    owner.newer = null;
  }

  @GuardedBy("this")
  private Page removeOldest() {
    long number = start;
    Page page = Objects.requireNonNull(pages[cell(number)]);
    start = number + 1;
    VarHandle.storeStoreFence();
    pages[cell(number)] = null;
    page.used = 0;
    if (number + 1 == end) {
      open = null;
    }
    return page;
  }

  /** Returns a copy of a record; null if its page has been recycled. Takes no lock. */
  byte @Nullable [] copy(long position, int length) {
    Page page = pages[cell(position >> pageShift)];
    if (page == null) {
      return null;
    }
    int from = (int) position & ((1 << pageShift) - 1);
    byte[] copy = Arrays.copyOfRange(page.array, from, from + length);
    VarHandle.acquireFence();
    return position >> pageShift < start ? null : copy;
  }

  /** Moves the oldest messages out, if the ring is about to wrap. */
  void makeRoom() {
    if (crowded) {
      crowded = false;
      // The ring may wrap as fast as this works, so it ends at the pages that exist now.
      long until = endPage();
      for (RingSlots owner = inTheWay(until); owner != null; owner = inTheWay(until)) {
        owner.moveOut();
      }
    }
  }

  private synchronized long endPage() {
    return end;
  }

  /** Frees the pages beyond those allowed, and returns an owner of them or of the spare ones. */
  private synchronized @Nullable RingSlots inTheWay(long until) {
    long allowed = Math.max(0, allowedPages());
    while (end - start > allowed && ownerBefore(start + 1) == null) {
      removeOldest();
    }
    return ownerBefore(Math.min(until, end - allowed + SPARE_PAGES));
  }

  /**
   * Gives back the pages that nobody will need soon, and those whose memory others need.
   *
   * @return the bytes of the pages that were begun since the last call
   */
  public long round() {
    crowded = true;
    makeRoom();
    synchronized (this) {
      long begun = end - roundEnd;
      roundEnd = end;
      while (end - start > begun * KEPT_ROUNDS && ownerBefore(start + 1) == null) {
        removeOldest();
      }
      return begun << pageShift;
    }
  }
}
