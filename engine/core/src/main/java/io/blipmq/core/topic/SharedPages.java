package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.MessageLog.PageListener;
import io.blipmq.core.runtime.DeferringLock;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.runtime.TimerWheel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets cursors that catch up together read each page from the log once. They join a read that is
 * under way, and small pages stay for a few seconds. Any thread.
 *
 * <p>Nothing has to invalidate a page. It is only used for offsets that the log must still keep
 * (see {@link Partition#sharesPagesFrom}), and each cursor applies its own rules to it.
 *
 * <p>The pages are charged to the budget, and give way before memory is full. When they have used
 * up their share, a new page only replaces pages of its own partition. Subscribers visit the topics
 * in the same order, so evicting the oldest page would evict the one that is needed next.
 */
public final class SharedPages extends Timeout {
  /** The pages may take this fraction of the memory limit. */
  private static final int SHARE_DIVISOR = 16;

  /** Reading a larger page again costs little compared to delivering it. */
  private static final int MAX_PAGE_BYTES = 64 << 10;

  private static final int MAX_PAGES_PER_PARTITION = 16;

  /** The memory of a kept page without its messages, and of a message's place in it. */
  private static final int PAGE_BYTES = 320;

  private static final int SLOT_BYTES = 40;
  private static final long SWEEP_NANOS = 1_000_000_000;
  private static final int MAX_IDLE_SWEEPS = 5;

  /** The events that a simulation must all reach. */
  public enum Path {
    FOUND_PAGE,
    JOINED_READ,
    FAILED_TOGETHER,
    PAGES_GAVE_WAY
  }

  /** The arguments of {@link Partition#read}. */
  public record Request(Partition partition, long from, long to, long place, int maxBytes) {
    private Key key() {
      return new Key(partition.topic().id(), partition.topic().lap(), partition.index());
    }

    private void read(PageListener listener) {
      partition.read(from, to, place, maxBytes, listener);
    }

    private LogPage partOf(LogPage page) {
      return page.slice(from, to, place, maxBytes);
    }
  }

  /** Names a partition without keeping a deleted one in memory. */
  private record Key(int topic, long lap, int partition) {}

  private record Start(Key key, long offset) {}

  private record Reader(Request request, PageListener listener) {}

  private static final class Kept {
    final long from;
    final LogPage page;
    final long bytes;
    int idleSweeps;

    Kept(long from, LogPage page) {
      this.from = from;
      this.page = page;
      this.bytes = PAGE_BYTES + (long) page.size() * SLOT_BYTES + page.memoryBytes();
    }
  }

  private final MemoryBudget budget;
  private final TimerWheel timers;
  private final LongSupplier nanos;

  @GuardedBy("this")
  private Map<Key, List<Kept>> kept = new HashMap<>();

  @GuardedBy("this")
  private final Map<Start, List<Reader>> reading = new HashMap<>();

  @GuardedBy("this")
  private long usedBytes;

  SharedPages(MemoryBudget budget, TimerWheel timers, LongSupplier nanos) {
    this.budget = budget;
    this.timers = timers;
    this.nanos = nanos;
  }

  public synchronized long usedBytes() {
    return usedBytes;
  }

  /** Returns the answer to a request if it needs no read; otherwise null. */
  public @Nullable LogPage find(Request request) {
    LogPage page = pageWith(request.key(), request.from);
    if (page == null || !request.partition.sharesPagesFrom(request.from)) {
      return null;
    }
    Blocking.reached(Path.FOUND_PAGE);
    return request.partOf(page);
  }

  private synchronized @Nullable LogPage pageWith(Key key, long offset) {
    for (Kept one : kept.getOrDefault(key, List.of())) {
      if (one.from <= offset && offset < one.page.nextOffset()) {
        one.idleSweeps = 0;
        return one.page;
      }
    }
    return null;
  }

  /** Like {@link Partition#read}, but joins a read from the same offset, and keeps the page. */
  public void read(Request request, PageListener listener) {
    var start = new Start(request.key(), request.from);
    if (!request.partition.hasSeveralReaders()
        || !request.partition.sharesPagesFrom(request.from)) {
      request.read(listener);
    } else if (join(start, new Reader(request, listener)) == 1) {
      request.read(new JointRead(start));
    } else {
      Blocking.reached(Path.JOINED_READ);
    }
  }

  /** Returns how many readers now wait for the page. */
  private synchronized int join(Start start, Reader reader) {
    List<Reader> readers = reading.computeIfAbsent(start, ignored -> new ArrayList<>(1));
    readers.add(reader);
    return readers.size();
  }

  private synchronized List<Reader> end(Start start) {
    return Objects.requireNonNull(reading.remove(start));
  }

  private final class JointRead implements PageListener {
    private final Start start;

    JointRead(Start start) {
      this.start = start;
    }

    @Override
    public void read(LogPage page) {
      keep(start.key, new Kept(start.offset, page));
      DeferringLock.runAll(
          end(start).stream()
              .<Runnable>map(one -> () -> one.listener.read(one.request.partOf(page)))
              .toList());
    }

    @Override
    public void failed(BlipException reason) {
      List<Reader> readers = end(start);
      if (readers.size() > 1) {
        Blocking.reached(Path.FAILED_TOGETHER);
      }
      DeferringLock.runAll(
          readers.stream().<Runnable>map(one -> () -> one.listener.failed(reason)).toList());
    }
  }

  private synchronized void keep(Key key, Kept page) {
    if (page.bytes > MAX_PAGE_BYTES || isMemoryNeeded()) {
      return;
    }
    List<Kept> pages = kept.getOrDefault(key, new ArrayList<>(1));
    while (!pages.isEmpty() && (pages.size() == MAX_PAGES_PER_PARTITION || !fits(page))) {
      charge(-pages.removeFirst().bytes);
    }
    if (fits(page)) {
      if (kept.isEmpty()) {
        timers.schedule(this, nanos.getAsLong() + SWEEP_NANOS);
      }
      pages.add(page);
      kept.put(key, pages);
      charge(page.bytes);
    }
  }

  @GuardedBy("this")
  private boolean fits(Kept page) {
    return usedBytes + page.bytes <= budget.limitBytes() / SHARE_DIVISOR;
  }

  private boolean isMemoryNeeded() {
    return budget.usedBytes() > budget.limitBytes() / 8 * 7;
  }

  @GuardedBy("this")
  private void charge(long bytes) {
    usedBytes += bytes;
    budget.take(bytes);
  }

  /** Releases all pages, because something else needs the memory. */
  public synchronized void giveWay() {
    if (usedBytes > 0) {
      Blocking.reached(Path.PAGES_GAVE_WAY);
      charge(-usedBytes);
      kept.clear();
    }
  }

  @Override
  protected synchronized void fire() {
    if (isMemoryNeeded()) {
      giveWay();
    }
    for (List<Kept> pages : kept.values()) {
      for (int i = pages.size() - 1; i >= 0; i--) {
        if (++pages.get(i).idleSweeps == MAX_IDLE_SWEEPS) {
          charge(-pages.remove(i).bytes);
        }
      }
    }
    kept.values().removeIf(List::isEmpty);
    if (kept.isEmpty()) {
      // A map never shrinks its table.
      kept = new HashMap<>();
    } else {
      timers.schedule(this, nanos.getAsLong() + SWEEP_NANOS);
    }
  }
}
