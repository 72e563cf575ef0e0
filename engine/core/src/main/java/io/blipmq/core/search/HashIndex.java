package io.blipmq.core.search;

import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.search.MessageFinder.Kind;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.memory.Share;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * Maps hashes of messages to their offsets. For any thread that may wait for the log.
 *
 * <p>Nothing is stored. Results are indexed before they leave memory. Otherwise, a search indexes
 * the messages that it passes, from the newest backwards, in one {@link HashBlock} for each 65,536
 * offsets. Later searches read only new messages.
 *
 * <p>The blocks take at most an eighth of the memory limit. A block that does not fit displaces an
 * idle one, or one that is further from the end of its partition; otherwise it is discarded after
 * the search. So a scan of old messages cannot evict the index of recent ones. Full blocks of
 * results that no search has used count as the furthest.
 *
 * <p>An entry's lock is held while its messages are read. The index's monitor guards the map and
 * the accounting, and is never held while waiting. A search works in bounded steps, and holds
 * neither between them.
 */
final class HashIndex {
  private static final int ENTRY_BYTES = 320;
  private static final int MIN_READ_OFFSETS = 256;
  private static final int MAX_STEP_OFFSETS = 4_096;
  private static final long MAX_STEP_BYTES = 8 << 20;

  /** Stands for an offset when a step has only extended a block. */
  private static final long UNFINISHED = -2;

  private static final int UNSEARCHED_DEPTH = Integer.MAX_VALUE;
  private static final long IDLE_NANOS = Duration.ofMinutes(1).toNanos();

  private final MemoryBudget budget;

  /** Ordered by last use, oldest first. */
  @GuardedBy("this")
  private final Map<Key, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

  @GuardedBy("this")
  private long bytes;

  private record Key(int topic, int partition, long base, Kind kind) {}

  private static final class Entry {
    final ReentrantLock lock = new ReentrantLock();
    final Key key;
    final HashBlock block;
    long chargedBytes;
    long usedNanos;

    /** How many newer blocks the partition had at the last use. */
    long depth;

    Entry(Key key, long end) {
      this.key = key;
      this.block = new HashBlock(end);
    }
  }

  private final LongSupplier nanos;

  HashIndex(MemoryBudget budget, LongSupplier nanos) {
    this.budget = budget;
    this.nanos = nanos;
  }

  /**
   * Reads the offsets from {@code from} on that may have a hash, newest first, until one yields a
   * value.
   *
   * @param pause runs before each step; it may wait, or end the search by throwing
   */
  <T> Optional<T> search(
      Partition partition,
      long from,
      Kind kind,
      long hash,
      LongFunction<Optional<T>> read,
      Runnable pause) {
    return search(partition, new Range(from, partition.visible()), kind, hash, read, pause);
  }

  /** Visible offsets of a partition. The end is exclusive. */
  record Range(long from, long to) {}

  /** Like the other search, for the offsets of a range. */
  <T> Optional<T> search(
      Partition partition,
      Range range,
      Kind kind,
      long hash,
      LongFunction<Optional<T>> read,
      Runnable pause) {
    long now = nanos.getAsLong();
    long from = range.from();
    long last = partition.visible() - 1;
    for (long end = range.to(); end > from; ) {
      long base = (end - 1) & -HashBlock.MAX_OFFSETS;
      int depth = (int) ((last - base) / HashBlock.MAX_OFFSETS);
      long lowest = Math.max(from, base);
      Entry entry =
          use(new Key(partition.topic().id(), partition.index(), base, kind), end, depth, now);
      while (end > lowest) {
        pause.run();
        long at = previous(entry, partition, fold(hash), lowest, end);
        Optional<T> found = at >= lowest ? read.apply(at) : Optional.empty();
        if (found.isPresent()) {
          return found;
        }
        end = at == UNFINISHED ? end : at;
      }
      end = base;
    }
    return Optional.empty();
  }

  /**
   * Indexes the results that are in memory, so that no search has to read them back. Never waits.
   */
  void addResults(Partition partition) {
    if (partition.count() < MIN_READ_OFFSETS) {
      return;
    }
    long end = partition.visible();
    Kind[] kind = {Kind.RESULT};
    var ignored =
        MessageScan.runInMemory(
            partition,
            Math.max(0, end - 1),
            end,
            (offset, last) -> {
              kind[0] =
                  last.headers().getOrNull(Requester.CORRELATION_DATA) == null
                      ? Kind.KEY
                      : Kind.RESULT;
              return false;
            });
    for (long from = partition.firstInMemory(); from < end; ) {
      long base = from & -HashBlock.MAX_OFFSETS;
      long to = Math.min(end, base + HashBlock.MAX_OFFSETS);
      Key key = new Key(partition.topic().id(), partition.index(), base, kind[0]);
      int depth = to - base == HashBlock.MAX_OFFSETS ? UNSEARCHED_DEPTH : 0;
      extend(use(key, from, depth, nanos.getAsLong()), partition, from, to);
      from = to;
    }
  }

  /** Leaves a block alone if a search is using it, or if it ends before the messages in memory. */
  private void extend(Entry entry, Partition partition, long firstInMemory, long to) {
    if (!entry.lock.tryLock()) {
      return;
    }
    try {
      long from = entry.block.end();
      if (from >= firstInMemory && from < to) {
        int[] hashes = new int[(int) (to - from)];
        if (MessageScan.runInMemory(partition, from, to, hashing(entry.key.kind(), from, hashes))) {
          entry.block.append(hashes);
        }
      }
    } finally {
      charge(entry, entry.block.bytes() + ENTRY_BYTES);
      entry.lock.unlock();
    }
  }

  /** Returns the next older offset with a hash, -1 if there is none, or {@link #UNFINISHED}. */
  private long previous(Entry entry, Partition partition, int hash, long lowest, long before) {
    HashBlock block = entry.block;
    entry.lock.lock();
    try {
      if (block.end() < before) {
        long to = block.end() + step(partition, block.end(), before);
        block.append(hashes(partition, entry.key.kind(), block.end(), to));
        return UNFINISHED;
      }
      long found = block.previous(hash, before);
      if (found < 0 && block.first() > lowest) {
        // Each extension rebuilds the block, so the range grows with the block.
        long more = Math.max(MIN_READ_OFFSETS, block.end() - block.first());
        long from = Math.max(entry.key.base(), block.first() - more);
        from = block.first() - step(partition, from, block.first());
        block.prepend(hashes(partition, entry.key.kind(), from, block.first()));
        return UNFINISHED;
      }
      return found;
    } finally {
      charge(entry, block.bytes() + ENTRY_BYTES);
      entry.lock.unlock();
    }
  }

  /** Returns how many offsets of a range one step reads. */
  private static long step(Partition partition, long from, long to) {
    long averageBytes = partition.bytes(from, to) / (to - from) + 1;
    return Math.min(to - from, Math.clamp(MAX_STEP_BYTES / averageBytes, 1, MAX_STEP_OFFSETS));
  }

  private static int[] hashes(Partition partition, Kind kind, long from, long to) {
    int[] hashes = new int[(int) (to - from)];
    var ignored = MessageScan.run(partition, from, to, hashing(kind, from, hashes));
    return hashes;
  }

  private static MessageScan.Visitor hashing(Kind kind, long from, int[] hashes) {
    ToLongFunction<Message> hash = kind.hash();
    return (offset, message) -> {
      hashes[(int) (offset - from)] = fold(hash.applyAsLong(message));
      return true;
    };
  }

  private static int fold(long hash) {
    return (int) hash == HashBlock.NONE ? 1 : (int) hash;
  }

  private synchronized Entry use(Key key, long end, int depth, long now) {
    Entry entry = entries.computeIfAbsent(key, absent -> new Entry(absent, end));
    entry.depth = depth;
    entry.usedNanos = now;
    return entry;
  }

  private synchronized void charge(Entry entry, long total) {
    long more = total - entry.chargedBytes;
    if (more == 0 || !entry.equals(entries.get(entry.key))) {
      return;
    }
    while (bytes + more > budget.bytes(Share.SEARCH_INDEX) || !budget.tryTake(more)) {
      Entry victim = victimFor(entry);
      entries.remove(victim.key);
      bytes -= victim.chargedBytes;
      budget.release(victim.chargedBytes);
      if (victim.equals(entry)) {
        return;
      }
    }
    bytes += more;
    entry.chargedBytes = total;
  }

  @GuardedBy("this")
  private Entry victimFor(Entry growing) {
    Entry deepest = growing;
    for (Entry other : entries.values()) {
      if (growing.usedNanos - other.usedNanos > IDLE_NANOS) {
        return other;
      }
      deepest = other.depth > deepest.depth ? other : deepest;
    }
    return deepest;
  }

  /** Releases all blocks if the memory is nearly full. */
  synchronized void reclaim() {
    if (budget.pressure() != MemoryPressure.NONE) {
      entries.clear();
      budget.release(bytes);
      bytes = 0;
    }
  }

  synchronized long bytes() {
    return bytes;
  }
}
