package io.blipmq.client;

import io.blipmq.api.Delivery;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Where a subscriber without a group resumes, and what it has finished beyond that point. Not
 * thread-safe; the lock of {@link Resumption} guards it.
 *
 * <p>The broker's bookmarks divide a connection's deliveries into segments. The <i>safe</i>
 * bookmark is the last one before which everything is finished. A QoS 1 delivery is finished when
 * it is settled for good, and a QoS 0 delivery when it has arrived.
 *
 * <p>The next connection starts at the safe bookmark, and so repeats the later messages. A
 * partition's first deliveries have rising offsets, so a repeated message is finished if it lies
 * below the highest offset received and is not among the unfinished ones. A broker reuses offsets
 * after it has lost messages; a creation time outside the range of those received reveals that.
 */
final class ResumePoint {
  /** Further segments are merged into the last one, while one delivery stays unfinished. */
  private static final int MAX_SEGMENTS = 2_048;

  /** Beyond so many partitions, one whose cursor ends is forgotten, and its messages can repeat. */
  static final int MAX_PARTITIONS = 100_000;

  private record Name(String topic, int partition) {}

  private record Offset(Partition partition, long value) {}

  /** A partition with deliveries after the safe bookmark. */
  private static final class Partition {
    final Name name;
    final RisingOffsets unfinished = new RisingOffsets();

    /** The offset after the highest one that this connection has delivered. */
    long next;

    /** The offset after the highest one that earlier connections have delivered. */
    long repeatsBelow;

    long minCreatedMillis = Long.MAX_VALUE;
    long maxCreatedMillis = Long.MIN_VALUE;

    /** Whether its cursor has ended since the last delivery. */
    boolean paused;

    Partition(Name name) {
      this.name = name;
    }
  }

  /** The offset after the last delivery of each partition, and the bookmark that follows them. */
  private record Segment(Map<Partition, Long> ends, String bookmark) {}

  private final Map<Name, Partition> partitions = new HashMap<>();
  private final Deque<Segment> segments = new ArrayDeque<>();
  private Map<Partition, Long> open = new HashMap<>();

  /** The deliveries of lost connections that the program may still finish. */
  private final Set<Offset> carried = new HashSet<>();

  private final Consumer<Delivery> superseded;
  private @Nullable Partition lastUsed;
  private String safe = "";
  private int unfinishedCount;

  /** Whether a partition may still be waiting for its repeats. */
  private boolean repeating;

  /**
   * Creates an instance without a bookmark.
   *
   * @param superseded receives a finished delivery whose repeat may already have arrived
   */
  ResumePoint(Consumer<Delivery> superseded) {
    this.superseded = superseded;
  }

  /** Returns the bookmark to resume from, or an empty string if there is none. */
  String bookmark() {
    advance();
    return safe;
  }

  /** Returns whether a delivery lies beyond the safe bookmark. */
  boolean lags() {
    advance();
    return !segments.isEmpty() || !open.isEmpty();
  }

  /** Returns whether more is unfinished than the broker has in flight, or repeats are missing. */
  boolean awaitsBroker(int inFlight) {
    return repeating || unfinishedCount > inFlight;
  }

  /** Returns whether this connection is still behind what earlier ones have delivered. */
  boolean awaitsRepeats() {
    return repeating && partitions.values().stream().anyMatch(one -> one.next < one.repeatsBelow);
  }

  /** Returns whether an unfinished delivery is also one of a lost connection. */
  boolean isCarried(Delivery delivery) {
    Partition partition = carried.isEmpty() ? null : find(delivery);
    return partition != null && carried.contains(new Offset(partition, delivery.offset()));
  }

  /** Stops waiting for repeats if all have arrived. Visits every partition. */
  void noteRepeats() {
    repeating = awaitsRepeats();
  }

  /** Notes the bookmark that follows everything received so far. */
  void mark(String bookmark) {
    if (segments.size() >= MAX_SEGMENTS || (open.isEmpty() && !segments.isEmpty())) {
      Map<Partition, Long> merged = segments.removeLast().ends();
      merged.putAll(open);
      open = merged;
    }
    segments.addLast(new Segment(open, bookmark));
    open = new HashMap<>(2);
    advance();
  }

  private void advance() {
    while (!segments.isEmpty() && isFinished(segments.getFirst())) {
      Segment passed = segments.removeFirst();
      safe = passed.bookmark();
      passed
          .ends()
          .forEach((partition, end) -> {
            if (end == partition.next && end >= partition.repeatsBelow) {
              drop(partition);
            }
          });
    }
  }

  private static boolean isFinished(Segment segment) {
    for (Map.Entry<Partition, Long> end : segment.ends().entrySet()) {
      if (end.getKey().unfinished.first() < end.getValue()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Notes deliveries of one partition.
   *
   * @param finished receives those that the program has finished on an earlier connection
   * @return the others
   */
  List<Delivery> received(List<Delivery> deliveries, List<Delivery> finished) {
    Delivery first = deliveries.getFirst();
    Partition partition = find(first);
    if (partition != null && partition.paused && first.offset() < partition.next) {
      // The topic was deleted while it had no cursor, and another has taken its name.
      drop(partition);
      partition = null;
    }
    if (partition == null) {
      partition = new Partition(new Name(first.storedIn(), first.partition()));
      partitions.put(partition.name, partition);
    }
    partition.paused = false;
    boolean filters = partition.next < partition.repeatsBelow;
    List<Delivery> fresh = filters ? new ArrayList<>() : deliveries;
    for (Delivery delivery : deliveries) {
      if (!isWanted(partition, delivery)) {
        finished.add(delivery);
      } else if (filters) {
        fresh.add(delivery);
      }
    }
    open.put(partition, partition.next);
    return fresh;
  }

  private boolean isWanted(Partition partition, Delivery delivery) {
    long offset = delivery.offset();
    if (offset < partition.next) {
      return true; // a retry
    }
    boolean settles = delivery.message().qos() == QoS.AT_LEAST_ONCE;
    long created = delivery.message().createdMillis();
    long skippedFrom = partition.next;
    partition.next = offset + 1;
    if (skippedFrom < partition.repeatsBelow) {
      finish(partition, skippedFrom, offset);
      if (offset < partition.repeatsBelow
          && created >= partition.minCreatedMillis
          && created <= partition.maxCreatedMillis) {
        return settles
            ? partition.unfinished.contains(offset)
            : finish(partition, offset, offset + 1);
      }
      finish(partition, offset, Long.MAX_VALUE);
      partition.repeatsBelow = 0;
    }
    partition.minCreatedMillis = Math.min(partition.minCreatedMillis, created);
    partition.maxCreatedMillis = Math.max(partition.maxCreatedMillis, created);
    if (settles) {
      partition.unfinished.append(offset);
      unfinishedCount++;
    }
    return true;
  }

  /** Finishes a delivery; returns false if it was not waiting for that. */
  boolean finish(Delivery delivery) {
    if (delivery.message().qos() == QoS.AT_MOST_ONCE) {
      return true;
    }
    Partition partition = find(delivery);
    long offset = delivery.offset();
    if (partition == null || !finish(partition, offset, offset + 1)) {
      return false;
    }
    if (!carried.isEmpty() && carried.remove(new Offset(partition, offset))) {
      superseded.accept(delivery);
    }
    return true;
  }

  /** Finishes a delivery and the earlier ones of its partition; returns as {@link #finish}. */
  boolean finishThrough(Delivery last) {
    Partition partition = find(last);
    if (partition != null && last.message().qos() == QoS.AT_LEAST_ONCE) {
      for (Offset one : List.copyOf(carried)) {
        if (one.partition().equals(partition) && one.value() < last.offset()) {
          finish(new Delivery(last.topic(), last.partition(), one.value(), 1, last.message()));
        }
      }
      finish(partition, 0, last.offset());
    }
    return finish(last);
  }

  /** Finishes what a successful commit has settled. */
  void committed(Settlement.Commit commit) {
    for (Partition partition : partitions.values()) {
      if ((commit.topic().isEmpty() || commit.topic().equals(partition.name.topic()))
          && (commit.partition() == Settlement.Commit.ONLY
              || commit.partition() == partition.name.partition())) {
        finish(partition, 0, commit.offset());
      }
    }
  }

  /** Finishes what the broker has settled by itself, such as dead letters and expired messages. */
  void reconcile(List<Position> positions) {
    Map<Name, Long> committed = new HashMap<>();
    for (Position position : positions) {
      committed.put(new Name(position.topic(), position.partition()), position.committed());
    }
    repeating = false;
    for (Partition partition : List.copyOf(partitions.values())) {
      long below = committed.getOrDefault(partition.name, Long.MAX_VALUE);
      finish(partition, 0, below);
      if (below < partition.repeatsBelow) {
        repeating |= partition.next < partition.repeatsBelow;
      } else if (partition.next == 0) {
        drop(partition);
      }
    }
  }

  private boolean finish(Partition partition, long from, long to) {
    int count = partition.unfinished.remove(from, to);
    unfinishedCount -= count;
    return count > 0;
  }

  /**
   * Notes that a cursor has ended because its topic rests or is light. Its messages can come again
   * until the safe bookmark has passed them.
   */
  void paused(String topic, int number) {
    Partition partition = partitions.get(new Name(topic, number));
    if (partitions.size() > MAX_PARTITIONS) {
      gone(topic, number);
    } else if (partition != null) {
      finish(partition, 0, partition.next);
      partition.paused = true;
    }
  }

  /** Forgets a partition whose topic has been deleted. */
  void gone(String topic, int number) {
    Partition partition = partitions.get(new Name(topic, number));
    if (partition != null) {
      drop(partition);
      open.remove(partition);
    }
  }

  private void drop(Partition partition) {
    finish(partition, 0, Long.MAX_VALUE);
    partitions.remove(partition.name, partition);
    lastUsed = null;
  }

  /**
   * Prepares for the next connection.
   *
   * @param discarded deliveries that the program has not taken, and that must come again
   * @return false if some of them cannot come again
   */
  boolean lost(List<Delivery> discarded) {
    advance();
    segments.clear();
    open.clear();
    Set<Offset> unread = new HashSet<>();
    Map<Partition, List<Long>> owed = new HashMap<>();
    boolean all = true;
    for (Delivery delivery : discarded) {
      Partition partition = find(delivery);
      all &= partition != null;
      if (partition != null) {
        unread.add(new Offset(partition, delivery.offset()));
        if (delivery.message().qos() == QoS.AT_MOST_ONCE) {
          owed.computeIfAbsent(partition, ignored -> new ArrayList<>()).add(delivery.offset());
        }
      }
    }
    carried.removeIf(one -> !one.partition().unfinished.contains(one.value()));
    unfinishedCount = 0;
    for (Partition partition : partitions.values()) {
      partition.unfinished.stream()
          .filter(offset -> offset < partition.next)
          .mapToObj(offset -> new Offset(partition, offset))
          .filter(one -> !unread.contains(one))
          .forEach(carried::add);
      partition.unfinished.addAll(
          owed.getOrDefault(partition, List.of()).stream().mapToLong(Long::longValue));
      unfinishedCount += partition.unfinished.size();
      partition.repeatsBelow = Math.max(partition.repeatsBelow, partition.next);
      partition.next = 0;
    }
    repeating = !partitions.isEmpty();
    return all;
  }

  /** Forgets what is finished beyond the safe bookmark, so that all of it is delivered again. */
  void forgetFinished() {
    List.copyOf(partitions.values()).forEach(this::drop);
    carried.clear();
    repeating = false;
  }

  /** Forgets everything, including the bookmark. */
  void clear() {
    forgetFinished();
    segments.clear();
    open.clear();
    safe = "";
  }

  private @Nullable Partition find(Delivery delivery) {
    Partition last = lastUsed;
    if (last == null
        || last.name.partition() != delivery.partition()
        || !last.name.topic().equals(delivery.storedIn())) {
      lastUsed = partitions.get(new Name(delivery.storedIn(), delivery.partition()));
    }
    return lastUsed;
  }
}
