package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/**
 * Keeps the QoS 0 messages of chunks that leave memory, and adds them to the pages of the log.
 * Readers of the log would otherwise miss them, and a chunk in the chain would keep all its
 * successors in memory. Changed under the partition's lock; any thread may read.
 *
 * <p>A message is charged to the budget once: as a part of the chain until its chunk is released,
 * and from then on here.
 */
final class UnloggedBacklog {
  /** The memory of a run without its slots, and of an empty slot. */
  private static final int RUN_BYTES = 200;

  private static final int SLOT_BYTES = 20;

  private final MemoryBudget budget;

  /** The runs by their last offset. */
  private final NavigableMap<Long, Run> runs = new ConcurrentSkipListMap<>();

  private volatile long end;
  private long chargedEnd;
  private long bytes;

  /** The messages and the memory of all runs that were ever added. */
  private long addedMessages;

  private long addedBytes;

  /** No charged run expires before this time. */
  private long nextExpiryNanos = Long.MAX_VALUE;

  /**
   * An immutable copy of a chunk's QoS 0 slots.
   *
   * @param expiryNanos when the last of them expires
   * @param droppableBefore the partition's QoS 0 messages before the chunk
   * @param messagesBefore the messages of the runs that were added earlier
   * @param bytesBefore the memory of those runs
   */
  private record Run(
      Chunk slots,
      long bytes,
      long expiryNanos,
      long droppableBefore,
      long messagesBefore,
      long bytesBefore) {}

  private record Entry(long offset, Message message, long arrival) {}

  UnloggedBacklog(MemoryBudget budget) {
    this.budget = budget;
  }

  /** Returns the offset after the last chunk that was added. */
  long end() {
    return end;
  }

  /** Returns the memory that is charged here. Requires the lock. */
  long bytes() {
    return bytes;
  }

  boolean isEmpty() {
    return runs.isEmpty();
  }

  /** Estimates the charged memory of the messages from an offset on. Requires the lock. */
  long bytesFrom(long offset) {
    var first = runs.ceilingEntry(offset);
    return first == null ? 0 : Math.min(bytes, addedBytes - first.getValue().bytesBefore);
  }

  /** Estimates the number of messages from an offset on. Requires the lock. */
  long countFrom(long offset) {
    var first = runs.ceilingEntry(offset);
    return first == null ? 0 : addedMessages - first.getValue().messagesBefore;
  }

  /** Adds the next chunk, which must be complete and visible. */
  void add(Chunk chunk) {
    long from = chunk.base;
    long to = chunk.end;
    while (from < to && !chunk.isAtMostOnce(from)) {
      from++;
    }
    while (from < to && !chunk.isAtMostOnce(to - 1)) {
      to--;
    }
    if (from < to) {
      runs.put(to - 1, copy(chunk, from, to));
    }
    end = chunk.end;
  }

  private Run copy(Chunk chunk, long from, long to) {
    Chunk slots = new Chunk(from, (int) (to - from), 0, chunk.bytesBefore, 0);
    long runBytes = RUN_BYTES;
    int messages = 0;
    for (long at = from; at < to; at++) {
      if (chunk.isAtMostOnce(at)) {
        slots.put(at, chunk.message(at), chunk.deadline(at));
        slots.putArrival(at, chunk.arrival(at));
        messages++;
      }
      runBytes += Math.max(SLOT_BYTES, slots.memoryBytes(at));
    }
    var run =
        new Run(
            slots, runBytes, expiryNanos(slots), chunk.droppableBefore, addedMessages, addedBytes);
    addedMessages += messages;
    addedBytes += runBytes;
    return run;
  }

  private static long expiryNanos(Chunk slots) {
    long expiryNanos = Long.MIN_VALUE;
    for (long at = slots.base; at < slots.end; at++) {
      if (slots.has(at)) {
        long deadline = slots.deadline(at);
        expiryNanos = Math.max(expiryNanos, deadline == 0 ? Long.MAX_VALUE : deadline);
      }
    }
    return expiryNanos;
  }

  /** Lets an action change the deadlines of each run. */
  void renewDeadlines(Consumer<Chunk> renew) {
    runs.values().forEach(run -> renew.accept(run.slots));
    runs.replaceAll((last, run) ->
        new Run(
            run.slots,
            run.bytes,
            expiryNanos(run.slots),
            run.droppableBefore,
            run.messagesBefore,
            run.bytesBefore));
    nextExpiryNanos = Long.MIN_VALUE;
  }

  /** Charges the runs whose chunks are among this many bytes that the chain has released. */
  void charge(long releasedBytes) {
    for (Run run : runs.tailMap(chargedEnd).values()) {
      if (run.slots.bytesBefore >= releasedBytes) {
        break;
      }
      budget.take(run.bytes);
      bytes += run.bytes;
      chargedEnd = run.slots.end;
      nextExpiryNanos = Math.min(nextExpiryNanos, run.expiryNanos);
    }
  }

  /** Removes the charged runs that end before an offset, or have expired. */
  void trim(long before, long nowNanos) {
    runs.headMap(Math.min(before, chargedEnd)).values().forEach(this::remove);
    if (nowNanos < nextExpiryNanos) {
      return;
    }
    nextExpiryNanos = Long.MAX_VALUE;
    for (Run run : runs.headMap(chargedEnd).values()) {
      if (run.expiryNanos <= nowNanos) {
        remove(run);
      } else {
        nextExpiryNanos = Math.min(nextExpiryNanos, run.expiryNanos);
      }
    }
  }

  /**
   * Removes the oldest charged runs that lie beyond a capacity, by the rule for a backlog in
   * memory.
   *
   * @param droppable how many QoS 0 messages the partition has had
   * @return the offset after the last removed run; 0 if there is none
   */
  long limit(long capacity, long droppable, long visible) {
    long removedEnd = 0;
    for (Run run : runs.headMap(Math.min(visible - capacity, chargedEnd)).values()) {
      if (droppable - run.droppableBefore <= capacity) {
        break;
      }
      remove(run);
      removedEnd = run.slots.end;
    }
    return removedEnd;
  }

  /** Removes the oldest charged run that has messages from an offset on; returns its memory. */
  long evictFrom(long offset) {
    var first = runs.ceilingEntry(offset);
    if (first == null || first.getKey() >= chargedEnd) {
      return 0;
    }
    remove(first.getValue());
    return first.getValue().bytes;
  }

  private void remove(Run run) {
    runs.remove(run.slots.end - 1);
    bytes -= run.bytes;
    budget.releaseMessages(run.bytes);
  }

  /** Adds the missing messages to a page. */
  LogPage complete(ReadRequest request, LogPage page) {
    List<Entry> all = entries(request, page.nextOffset());
    if (all.isEmpty()) {
      return page;
    }
    for (int i = 0; i < page.size(); i++) {
      all.add(new Entry(page.offset(i), page.message(i), page.arrival(i)));
    }
    all.sort(Comparator.comparingLong(Entry::offset));
    int size = 0;
    long pageBytes = 0;
    do {
      pageBytes += all.get(size++).message.memoryBytes();
    } while (size < all.size() && pageBytes < request.maxBytes());
    List<Entry> kept = all.subList(0, size);
    long next = pageBytes < request.maxBytes() ? page.nextOffset() : kept.getLast().offset + 1;
    return new LogPage(
        kept.stream().mapToLong(Entry::offset).toArray(),
        kept.stream().map(Entry::message).toArray(Message[]::new),
        kept.stream().mapToLong(Entry::arrival).toArray(),
        size,
        next,
        next == page.nextOffset() ? page.place() : 0,
        page.lost());
  }

  /** Returns the requested messages before an offset, or at least enough of them to fill a page. */
  private List<Entry> entries(ReadRequest request, long to) {
    List<Entry> found = new ArrayList<>();
    long foundBytes = 0;
    for (Run run : runsFrom(request.from())) {
      Chunk slots = run.slots;
      if (slots.base >= to || foundBytes > request.maxBytes()) {
        break;
      }
      for (long at = Math.max(request.from(), slots.base); at < Math.min(to, slots.end); at++) {
        Message message = slots.message(at);
        if (message != null) {
          found.add(new Entry(at, message, slots.arrival(at)));
          foundBytes += message.memoryBytes();
        }
      }
    }
    return found;
  }

  /** Gives the added messages of a page their deadlines back, which count from their receipt. */
  void restoreDeadlines(Chunk page) {
    for (Chunk chunk = page; chunk != null; chunk = chunk.next) {
      for (Run run : runsFrom(chunk.base)) {
        Chunk slots = run.slots;
        if (slots.base >= chunk.end) {
          break;
        }
        for (long at = Math.max(chunk.base, slots.base);
            at < Math.min(chunk.end, slots.end);
            at++) {
          if (slots.has(at)) {
            chunk.putDeadline(at, slots.deadline(at));
          }
        }
      }
    }
  }

  private Collection<Run> runsFrom(long offset) {
    return runs.tailMap(offset).values();
  }
}
