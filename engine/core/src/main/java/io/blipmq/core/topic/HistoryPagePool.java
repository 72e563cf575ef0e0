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
 * <p>A message counts against the memory limit with its usual size, wherever it is stored. Whatever
 * the pages take beyond that must fit into the part of the limit that nothing else uses. So pages
 * never make history give way: without room, the pool drops its pages, and messages stay objects.
 */
public final class HistoryPagePool {
  static final int PAGE_BYTES = 4 << 10;

  /** The free pages take at most this fraction of the memory limit. */
  private static final int FREE_DIVISOR = 16;

  private final MemoryBudget budget;
  private volatile boolean enabled;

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

  /** Allows partitions to store copies of their messages in pages. */
  public void enable() {
    enabled = true;
  }

  boolean isEnabled() {
    return enabled;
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
      return new byte[PAGE_BYTES];
    }
    Blocking.reached(page == null ? Path.NO_ROOM_FOR_PAGE : Path.RECYCLED_PAGE);
    return page;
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

  /** Drops the pages that have been free since the last call. */
  synchronized void round() {
    shrink(free.size() - unneeded);
    unneeded = free.size();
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
