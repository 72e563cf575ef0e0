package io.blipmq.core.registry;

import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MemoryEviction;
import io.blipmq.core.topic.MemoryEviction.Idle;
import io.blipmq.core.topic.MemoryEviction.Unread;
import io.blipmq.core.topic.MemoryEviction.Usage;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PartitionReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Finds out who holds the memory of messages, one topic at a time. One thread at a time.
 *
 * <p>Slowness is measured in surveys, because the creation times of messages come from the
 * publishers' clocks: a reader is <i>late</i> if it has not yet read what an earlier survey found
 * unread. A reader that is never late is prompt.
 */
final class MemorySurvey {
  private final Iterator<BrokerTopic> topics;
  private final Map<PartitionReader, Lag> earlier;
  private final Map<PartitionReader, Lag> lags = new HashMap<>();
  private final Map<Idle, Queue<IdleMessages>> idle = new EnumMap<>(Idle.class);
  private final List<Backlog> backlogs = new ArrayList<>();
  private final List<MemoryEviction> partitions = new ArrayList<>();

  /** A reader has failed to reach this offset for this many surveys. */
  record Lag(long end, int surveys) {}

  /** Messages that no reader in memory waits for. */
  record IdleMessages(MemoryEviction partition, long bytes) {}

  /** A reader's unread messages in one partition, and for how many surveys it has been late. */
  record Backlog(MemoryEviction partition, Unread unread, int late) {
    long bytes() {
      return unread.bytes();
    }

    Object subscription() {
      return unread.reader() instanceof Cursor cursor ? cursor.subscription() : unread.reader();
    }
  }

  /** Begins a survey, given the {@link #lags} of the previous one. */
  MemorySurvey(Iterator<BrokerTopic> topics, Map<PartitionReader, Lag> earlier) {
    this.topics = topics;
    this.earlier = earlier;
  }

  /** Visits the next topic; returns false if there is none. */
  boolean advance() {
    if (!topics.hasNext()) {
      return false;
    }
    topics.next().partitions().forEach(this::visit);
    return true;
  }

  private void visit(Partition visited) {
    MemoryEviction partition = visited.memoryEviction();
    Usage usage = partition.usage();
    partitions.add(partition);
    if (usage.idleBytes() > 0) {
      idle(usage.idle()).add(new IdleMessages(partition, usage.idleBytes()));
    }
    for (Unread unread : usage.unread()) {
      Lag before = earlier.get(unread.reader());
      Lag lag =
          before != null && unread.position() < before.end()
              ? new Lag(before.end(), before.surveys() + 1)
              : new Lag(unread.end(), 0);
      lags.put(unread.reader(), lag);
      backlogs.add(new Backlog(partition, unread, lag.surveys()));
    }
  }

  Map<PartitionReader, Lag> lags() {
    return lags;
  }

  List<MemoryEviction> partitions() {
    return partitions;
  }

  /** Returns the idle messages of a kind, longest first. The caller may change the queue. */
  Queue<IdleMessages> idle(Idle kind) {
    return idle.computeIfAbsent(
        kind, ignored -> new PriorityQueue<>((a, b) -> Long.compare(b.bytes(), a.bytes())));
  }

  List<Backlog> backlogs() {
    return backlogs;
  }

  /**
   * Returns some backlogs, those of the slowest subscription first. A subscription is the slower,
   * the more it holds and the longer it has been late. Its largest backlog comes first.
   */
  static List<Backlog> slowestFirst(List<Backlog> some) {
    Map<Object, List<Backlog>> bySubscription = new HashMap<>();
    record Ranked(List<Backlog> backlogs, double slowness) {}
    List<List<Backlog>> found = new ArrayList<>();
    for (Backlog backlog : some) {
      List<Backlog> own =
          bySubscription.computeIfAbsent(backlog.subscription(), ignored -> new ArrayList<>());
      if (own.isEmpty()) {
        found.add(own);
      }
      own.add(backlog);
    }
    return found.stream()
        .map(own ->
            new Ranked(
                own, own.stream().mapToDouble(one -> (one.late() + 1.0) * one.bytes()).sum()))
        .sorted(Comparator.comparingDouble(Ranked::slowness).reversed())
        .flatMap(one ->
            one.backlogs().stream().sorted(Comparator.comparingLong(Backlog::bytes).reversed()))
        .toList();
  }
}
