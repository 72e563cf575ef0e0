package io.blipmq.core.keyspace;

import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.Share;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The consumer names of a group, for XINFO. Guarded by the group's lock.
 *
 * <p>The engine knows a name only while it has entries. Some workers use a new name for every read,
 * so the names of all groups share a part of the memory limit. Beyond it, a new name replaces the
 * longest unused ones that have no entries.
 */
final class Consumers {
  private static final int CONSUMER_BYTES = 160;

  /** A group may always keep this many bytes of names. */
  private static final int MIN_GROUP_BYTES = 16 << 10;

  private static final int MAX_EVICTION_CANDIDATES = 16;

  /** A name; its characters are the bytes that the client sent. */
  static final class Consumer {
    final String name;

    /** When it last tried to read or claim. */
    long seenMillis;

    /** When it last got an entry; negative if it never has. */
    long activeMillis = -1;

    private Consumer(String name) {
      this.name = name;
    }
  }

  private final MemoryBudget budget;
  private final AtomicLong allBytes;
  private final Predicate<String> hasEntries;

  /** Ordered from the least to the most recently seen. */
  private final SequencedMap<String, Consumer> byName = new LinkedHashMap<>();

  private long bytes;

  /** Counts its memory in {@code allBytes}, which all groups share. */
  Consumers(MemoryBudget budget, AtomicLong allBytes, Predicate<String> hasEntries) {
    this.budget = budget;
    this.allBytes = allBytes;
    this.hasEntries = hasEntries;
  }

  List<Consumer> sorted() {
    return byName.values().stream().sorted(Comparator.comparing(one -> one.name)).toList();
  }

  @Nullable Consumer find(String name) {
    return byName.get(name);
  }

  /**
   * Returns a consumer, creates it if it is missing, and marks it as seen.
   *
   * @throws io.blipmq.api.BlipException.QueueFull if there is no memory for another one
   */
  Consumer see(String name, long nowMillis) {
    Consumer consumer = byName.get(name);
    if (consumer == null) {
      evict();
      budget.state().checkConsumer(bytes(name));
      count(bytes(name));
      consumer = new Consumer(name);
    }
    byName.putLast(name, consumer);
    consumer.seenMillis = nowMillis;
    return consumer;
  }

  private void evict() {
    long share = budget.bytes(Share.STREAM_CONSUMERS);
    for (int looks = 0;
        looks < MAX_EVICTION_CANDIDATES && bytes > MIN_GROUP_BYTES && allBytes.get() > share;
        looks++) {
      Consumer oldest = byName.firstEntry().getValue();
      if (hasEntries.test(oldest.name)) {
        byName.putLast(oldest.name, oldest);
      } else {
        remove(oldest.name);
      }
    }
  }

  void remove(String name) {
    if (byName.remove(name) != null) {
      count(-bytes(name));
    }
  }

  /** Removes the consumers without entries that were last seen before a time. */
  void removeUnusedSince(long millis) {
    byName.values().stream()
        .filter(one -> one.seenMillis < millis && !hasEntries.test(one.name))
        .toList()
        .forEach(one -> remove(one.name));
  }

  void clear() {
    byName.clear();
    count(-bytes);
  }

  private void count(long more) {
    bytes += more;
    allBytes.addAndGet(more);
    if (more > 0) {
      budget.take(more);
    } else {
      budget.release(-more);
    }
  }

  private static long bytes(String name) {
    return CONSUMER_BYTES + MemoryBudget.textBytes(name);
  }
}
