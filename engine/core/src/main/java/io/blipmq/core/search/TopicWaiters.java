package io.blipmq.core.search;

import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicObservers;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The waiters of one topic, by key and by position. Guarded by the monitor of {@link Waiters}. */
final class TopicWaiters implements TopicObservers.Observer<Partition> {
  private static final Comparator<Position> ORDER =
      Comparator.comparingInt(Position::partition).thenComparingLong(Position::offset);

  private final Object monitor;
  private final Map<String, Set<Waiter>> byKey = new HashMap<>();
  private final NavigableMap<Position, Set<Waiter>> byPosition = new TreeMap<>(ORDER);

  /** The waiters whose job has no known position yet, such as a delayed one. */
  private final Map<Long, Set<Waiter>> byFingerprint = new HashMap<>();

  /** For each partition, the offset up to which new messages have been matched with the keys. */
  private final Map<Integer, Long> matched = new HashMap<>();

  private long topicSerial;
  private int size;

  /** Lets publishers skip the monitor while only jobs are awaited. */
  private volatile boolean hasKeys;

  record Position(int partition, long offset) {}

  TopicWaiters(Object monitor) {
    this.monitor = monitor;
  }

  void add(Waiter waiter) {
    size++;
    if (waiter.lookup instanceof Lookup.OfKey wanted) {
      link(byKey, wanted.key(), waiter);
      hasKeys = true;
    } else {
      link(byFingerprint, waiter.fingerprint, waiter);
    }
  }

  /** Returns whether that was the last waiter. */
  boolean remove(Waiter waiter) {
    unlink(byFingerprint, waiter.fingerprint, waiter);
    unlink(byPosition, waiter.position, waiter);
    if (waiter.lookup instanceof Lookup.OfKey wanted) {
      unlink(byKey, wanted.key(), waiter);
      if (byKey.isEmpty()) {
        hasKeys = false;
        matched.clear();
      }
    }
    return --size == 0;
  }

  void move(Waiter waiter, Position to) {
    unlink(byFingerprint, waiter.fingerprint, waiter);
    unlink(byPosition, waiter.position, waiter);
    waiter.position = to;
    link(byPosition, to, waiter);
  }

  @Override
  public void appended(Partition partition) {
    if (!hasKeys) {
      return;
    }
    synchronized (monitor) {
      if (topicSerial != partition.topic().serial()) {
        topicSerial = partition.topic().serial();
        matched.clear();
      }
      long end = partition.visible();
      Long from = matched.put(partition.index(), end);
      if (from == null
          || !MessageScan.runInMemory(partition, from, end, (offset, message) -> match(message))) {
        byKey.values().forEach(TopicWaiters::signal);
      }
    }
  }

  private boolean match(Message message) {
    signal(byKey.getOrDefault(message.keyOrNull(), Set.of()));
    return true;
  }

  @Override
  public void settled(int partition, long from, long to) {
    synchronized (monitor) {
      byPosition
          .subMap(new Position(partition, from), new Position(partition, Math.max(from, to)))
          .values()
          .forEach(TopicWaiters::signal);
    }
  }

  @Override
  public void delayCancelled(Message message) {
    long fingerprint = JobId.fingerprint(message);
    long alias = JobId.alias(message);
    synchronized (monitor) {
      signal(byFingerprint.getOrDefault(fingerprint, Set.of()));
      signal(byFingerprint.getOrDefault(alias, Set.of()));
    }
  }

  @Override
  public void deleted() {
    synchronized (monitor) {
      byKey.values().forEach(TopicWaiters::signal);
      byFingerprint.values().forEach(TopicWaiters::signal);
      byPosition.values().forEach(TopicWaiters::signal);
    }
  }

  private static void signal(Set<Waiter> waiters) {
    waiters.forEach(waiter -> waiter.watch.signal(waiter));
  }

  private static <K> void link(Map<K, Set<Waiter>> map, K key, Waiter waiter) {
    map.computeIfAbsent(key, absent -> new LinkedHashSet<>(2)).add(waiter);
  }

  private static <K> void unlink(Map<K, Set<Waiter>> map, @Nullable K key, Waiter waiter) {
    Set<Waiter> waiters = key == null ? null : map.get(key);
    if (waiters != null && waiters.remove(waiter) && waiters.isEmpty()) {
      map.remove(key);
    }
  }
}
