package io.blipmq.core.topic;

import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.Blocking;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The free pages of a broker's history, and the memory of all its pages. Only {@link HistoryPages}
 * takes and returns them. Any thread; its lock is taken last.
 *
 * <p>Pages are used only in a flood, when the topics that suit them get more than the {@link
 * HistoryPacker} can deflate. Deflated runs take far less memory.
 *
 * <p>A message counts against the memory limit with its usual size, wherever it is stored. Whatever
 * the pages take beyond that must fit into the part of the limit that nothing else uses. So pages
 * never make history give way: without room, the pool drops its pages, and publishers pack instead.
 */
public final class HistoryPagePool {
  static final int PAGE_BYTES = 4 << 10;

  /** The free pages take at most this fraction of the memory limit. */
  private static final int FREE_DIVISOR = 16;

  private static final long FLOOD_BYTES = 2 * HistoryPacker.ROUND_BYTES;

  /** Pages stay in use so long after a flood, or each burst would begin by filling the heap. */
  private static final int LINGERING_ROUNDS = 30;

  private final MemoryBudget budget;
  private volatile boolean enabled;
  private volatile long thresholdBytes = FLOOD_BYTES;

  /** What {@link #count} was told. Each round halves the sum, so it tends to two rounds. */
  @GuardedBy("this")
  private long recentBytes;

  /** The largest value of that sum since just before the last round. */
  private volatile long peakBytes;

  /** Written under the lock. */
  private volatile int roundsInUse;

  /** The pages that were taken since the last round. */
  @GuardedBy("this")
  private long takenBytes;

  @GuardedBy("this")
  private final ArrayDeque<byte[]> free = new ArrayDeque<>(0);

  /** The memory of all pages, less what their messages count. It is negative for full pages. */
  @GuardedBy("this")
  private long uncountedBytes;

  /** How many free pages nobody has needed since the last round. */
  @GuardedBy("this")
  private int unneeded;

  /** What can happen to pages; a simulation must reach all of it. */
  public enum Path {
    RECYCLED_PAGE,
    NO_ROOM_FOR_PAGE,
    FREED_PAGE,
    ABANDONED_PAGE,
    CUT_OFF_LENT_PAGES,
    MOVED_OUT_OF_PAGE,
    REFUSED_IN_PAGE
  }

  public HistoryPagePool(MemoryBudget budget) {
    this.budget = budget;
  }

  /** Allows partitions to store copies of their messages, in runs or in pages. */
  public void enable() {
    enabled = true;
  }

  /** Sets the recent traffic from which pages are used, so that a short simulation reaches them. */
  public void useFrom(long bytes) {
    thresholdBytes = bytes;
  }

  boolean isEnabled() {
    return enabled;
  }

  boolean isInUse() {
    return enabled && (peakBytes >= thresholdBytes || roundsInUse > 0);
  }

  boolean isFlooded() {
    return peakBytes >= FLOOD_BYTES;
  }

  /** Counts payloads that went into pages, or would in a flood. */
  synchronized void count(long bytes) {
    recentBytes += bytes;
    if (recentBytes > peakBytes) {
      peakBytes = recentBytes;
    }
  }

  /**
   * Returns a page with any contents; null if there is no room for one.
   *
   * @param countedBytes what the messages count that the caller has stored since its last call
   */
  synchronized byte @Nullable [] take(long countedBytes) {
    uncountedBytes -= countedBytes;
    byte[] page = free.pollLast();
    unneeded = Math.min(unneeded, free.size());
    if (page == null && roomBytes() >= PAGE_BYTES) {
      uncountedBytes += PAGE_BYTES;
      page = new byte[PAGE_BYTES];
    } else {
      Blocking.reached(page == null ? Path.NO_ROOM_FOR_PAGE : Path.RECYCLED_PAGE);
    }
    if (page != null) {
      takenBytes += PAGE_BYTES;
      count(PAGE_BYTES);
    }
    return page;
  }

  /** Like the argument of {@link #take}, for a caller that needs no more pages. */
  synchronized void counted(long countedBytes) {
    uncountedBytes -= countedBytes;
  }

  /** Takes back a page that no reader can use anymore. Call {@link #left} afterward. */
  synchronized void give(byte[] page) {
    assert overwrite(page);
    free.addLast(page);
    Blocking.reached(Path.FREED_PAGE);
  }

  /** Makes a test fail if it reads a page that has been freed. */
  private static boolean overwrite(byte[] page) {
    Arrays.fill(page, (byte) '?');
    return true;
  }

  /**
   * Notes that messages have left their pages.
   *
   * @param countedBytes their part of what {@link #take} was told
   * @param abandoned how many of the pages were left to the collector
   */
  synchronized void left(long countedBytes, int abandoned) {
    uncountedBytes += countedBytes - (long) abandoned * PAGE_BYTES;
    shrink(budget.limitBytes() / FREE_DIVISOR / PAGE_BYTES);
  }

  /** Drops the pages that have been free since the last call; returns the bytes taken since. */
  synchronized long round() {
    shrink(free.size() - unneeded);
    unneeded = free.size();
    roundsInUse = isFlooded() ? LINGERING_ROUNDS : Math.max(0, roundsInUse - 1);
    peakBytes = recentBytes;
    recentBytes /= 2;
    long taken = takenBytes;
    takenBytes = 0;
    return taken;
  }

  @GuardedBy("this")
  private void shrink(long maxPages) {
    while (!free.isEmpty() && (free.size() > maxPages || roomBytes() < 0)) {
      free.removeFirst();
      uncountedBytes -= PAGE_BYTES;
    }
    unneeded = Math.min(unneeded, free.size());
  }

  @GuardedBy("this")
  private long roomBytes() {
    return budget.limitBytes() - budget.usedBytes() - uncountedBytes;
  }

  synchronized int freePages() {
    return free.size();
  }

  /** Throws {@link AssertionError} if it miscounts these topics' pages. No other thread may run. */
  public synchronized void checkInvariants(Iterable<BrokerTopic> topics) {
    long bytes = (long) free.size() * PAGE_BYTES;
    for (BrokerTopic topic : topics) {
      bytes += topic.partitions().stream().mapToLong(Partition::uncountedPageBytes).sum();
    }
    if (bytes != uncountedBytes) {
      throw new AssertionError("pages take " + bytes + " bytes more, not " + uncountedBytes);
    }
  }
}
