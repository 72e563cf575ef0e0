package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Indexes a partition's readers by the prefix that their filters require, so that a message wakes
 * only the readers that may want it. Guarded by the partition's lock.
 *
 * <p>Each message is looked up as it becomes visible. A match moves the prefix's readers to the
 * {@link WaitingReaders}, which the appender wakes as usual. The other readers stay behind, and
 * later skip to {@link #rejectedEnd} in one step: when the partition maintains them, or before
 * their position is reported.
 *
 * <p>The index only rules messages out, and a reader still applies its whole filter. So an offset
 * that cannot be looked up counts as a match for every prefix.
 */
final class FilteredReaders {
  /** Waking fewer readers than this is too cheap to be worth a lookup by every publisher. */
  static final int MIN_READERS = 8;

  /** Bounds the lookups for each message. */
  private static final int MAX_SHAPES = 8;

  /** The memory of a reader with a bucket of its own. */
  private static final int READER_BYTES = 400;

  private final WaitingReaders toWake;
  private final MemoryBudget budget;
  private final List<Shape> shapes = new ArrayList<>(1);
  private final Map<PartitionReader, Bucket> members = new HashMap<>();

  /** The offset after the last one that was looked up. */
  private long scanned;

  /** The prefixes of one length for one header, or for the key. */
  private record Shape(@Nullable String header, int length, Map<String, Bucket> buckets) {
    @Nullable Bucket find(Message message) {
      String value = header == null ? message.keyOrNull() : message.headers().getOrNull(header);
      return value == null || value.length() < length
          ? null
          : buckets.get(value.substring(0, length));
    }
  }

  /** The readers with one prefix. */
  private final class Bucket {
    final RequiredPrefix prefix;
    final Set<PartitionReader> waiting = new LinkedHashSet<>(2);
    int readers;

    /** No message from this offset up to {@code scanned} has the prefix. */
    long rejectedFrom = scanned;

    /** The rejected offsets before the last match that woke readers. The end is exclusive. */
    long sleptFrom;

    long sleptEnd;

    Bucket(RequiredPrefix prefix) {
      this.prefix = prefix;
    }

    /** Notes that the messages from an offset up to {@code scanned} may have the prefix. */
    void matched(long offset) {
      if (!waiting.isEmpty()) {
        sleptFrom = rejectedFrom;
        sleptEnd = offset;
        waiting.forEach(toWake::add);
        waiting.clear();
      }
      rejectedFrom = scanned;
    }

    long rejectedEnd(long position) {
      long end = position >= rejectedFrom ? scanned : position >= sleptFrom ? sleptEnd : 0;
      return Math.max(position, end);
    }
  }

  FilteredReaders(WaitingReaders toWake, MemoryBudget budget, long visible) {
    this.toWake = toWake;
    this.budget = budget;
    this.scanned = visible;
  }

  /** Has the next message with the prefix wake a reader; returns false if the index is full. */
  boolean await(PartitionReader reader, RequiredPrefix prefix) {
    Bucket bucket = members.get(reader);
    if (bucket == null || !bucket.prefix.equals(prefix)) {
      remove(reader);
      Shape shape = shapeOf(prefix);
      if (shape == null) {
        return false;
      }
      bucket = shape.buckets.computeIfAbsent(prefix.text(), text -> new Bucket(prefix));
      bucket.readers++;
      members.put(reader, bucket);
      budget.take(READER_BYTES);
    }
    bucket.waiting.add(reader);
    return true;
  }

  /** Finds or adds the shape of a prefix; returns null if there is no room for it. */
  private @Nullable Shape shapeOf(RequiredPrefix prefix) {
    for (Shape shape : shapes) {
      if (shape.length == prefix.text().length() && Objects.equals(shape.header, prefix.header())) {
        return shape;
      }
    }
    if (shapes.size() == MAX_SHAPES) {
      return null;
    }
    shapes.add(new Shape(prefix.header(), prefix.text().length(), new LinkedHashMap<>()));
    return shapes.getLast();
  }

  void remove(PartitionReader reader) {
    Bucket bucket = members.remove(reader);
    if (bucket == null) {
      return;
    }
    budget.take(-READER_BYTES);
    bucket.waiting.remove(reader);
    if (--bucket.readers == 0) {
      Objects.requireNonNull(shapeOf(bucket.prefix)).buckets.remove(bucket.prefix.text());
      shapes.removeIf(shape -> shape.buckets.isEmpty());
    }
  }

  boolean isEmpty() {
    return members.isEmpty();
  }

  /**
   * Looks up the new messages before an offset.
   *
   * @param first the chunk of the first new message; null to wake all readers
   */
  void scan(@Nullable Chunk first, long end) {
    Chunk chunk = first;
    while (scanned < end) {
      while (chunk != null && scanned >= chunk.end) {
        chunk = chunk.next();
      }
      Message message = chunk == null || scanned < chunk.base ? null : chunk.message(scanned);
      long offset = scanned;
      if (message == null) {
        scanned = end;
        shapes.forEach(shape -> shape.buckets.values().forEach(one -> one.matched(offset)));
        return;
      }
      scanned++;
      for (Shape shape : shapes) {
        Bucket bucket = shape.find(message);
        if (bucket != null) {
          bucket.matched(offset);
        }
      }
    }
  }

  /** Returns the end of the messages from a position that are known to lack a reader's prefix. */
  long rejectedEnd(PartitionReader reader, RequiredPrefix prefix, long position) {
    Bucket bucket = members.get(reader);
    return bucket != null && bucket.prefix.equals(prefix) ? bucket.rejectedEnd(position) : position;
  }
}
