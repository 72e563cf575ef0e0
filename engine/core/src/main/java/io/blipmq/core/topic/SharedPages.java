package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.runtime.TimerWheel;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.Share;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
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

  /** Names a partition without keeping a deleted one in memory. */
  private record Key(int topic, long lap, int partition) {
    Key(Partition partition) {
      this(partition.topic().id(), partition.topic().lap(), partition.index());
    }
  }

  private record Start(Key key, long offset) {
    Start(PageRequest request) {
      this(new Key(request.partition()), request.from());
    }
  }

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
  private final Map<Start, List<CompletableFuture<LogPage>>> reading = new HashMap<>();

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
  public @Nullable LogPage find(PageRequest request) {
    LogPage page = pageWith(new Key(request.partition()), request.from());
    if (page == null || !request.partition().sharesPagesFrom(request.from())) {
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

  boolean isWorthSharing(PageRequest request) {
    return request.shared()
        && request.partition().hasSeveralReaders()
        && request.partition().sharesPagesFrom(request.from());
  }

  /**
   * Adds a reader to those that wait for the page at an offset. Returns true for the first one,
   * which must read it and then call {@link #arrived} or {@link #failed}.
   */
  synchronized boolean join(PageRequest request, CompletableFuture<LogPage> reader) {
    var readers = reading.computeIfAbsent(new Start(request), ignored -> new ArrayList<>(1));
    readers.add(reader);
    if (readers.size() > 1) {
      Blocking.reached(Path.JOINED_READ);
    }
    return readers.size() == 1;
  }

  void arrived(PageRequest request, LogPage page) {
    keep(new Key(request.partition()), new Kept(request.from(), page));
    end(request).forEach(reader -> reader.complete(page));
  }

  void failed(PageRequest request, BlipException reason) {
    var readers = end(request);
    if (readers.size() > 1) {
      Blocking.reached(Path.FAILED_TOGETHER);
    }
    readers.forEach(reader -> reader.completeExceptionally(reason));
  }

  private synchronized List<CompletableFuture<LogPage>> end(PageRequest request) {
    return Objects.requireNonNull(reading.remove(new Start(request)));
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
    return usedBytes + page.bytes <= budget.bytes(Share.SHARED_PAGES);
  }

  private boolean isMemoryNeeded() {
    return budget.usedBytes() > budget.bytes(Share.NEARLY_FULL);
  }

  @GuardedBy("this")
  private void charge(long bytes) {
    usedBytes += bytes;
    budget.take(bytes);
  }

  /** Releases the pages of a partition that no cursor reads any more. */
  public synchronized void forget(Partition partition) {
    List<Kept> pages = kept.isEmpty() ? null : kept.remove(new Key(partition));
    if (pages != null) {
      pages.forEach(page -> charge(-page.bytes));
    }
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
