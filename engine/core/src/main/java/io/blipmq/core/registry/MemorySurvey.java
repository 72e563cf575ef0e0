package io.blipmq.core.registry;

import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MemoryEviction;
import io.blipmq.core.topic.MemoryEviction.Idle;
import io.blipmq.core.topic.MemoryEviction.Unread;
import io.blipmq.core.topic.MemoryEviction.Usage;
import io.blipmq.core.topic.Partition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Predicate;

/**
 * Finds out who holds the memory of messages, one topic at a time. One thread at a time.
 *
 * <p>Slowness is measured in surveys, because the creation times of messages come from the
 * publishers' clocks. Each survey notes one backlog of every subscription. The subscription is
 * <i>late</i> if it has not read that backlog by the next survey, and otherwise prompt.
 *
 * <p>A pattern may have very many backlogs, so only the weightiest are kept.
 */
final class MemorySurvey {
  /** The journal confirms records in order, so a few partitions show its progress. */
  private static final int MAX_UNCONFIRMED = 16;

  private final Iterator<BrokerTopic> topics;
  private final Map<Subscription, Lag> earlier;
  private final int maxBacklogs;
  private final Map<Subscription, Lag> lags = new HashMap<>();
  private final Map<Idle, Queue<IdleMessages>> idle = new EnumMap<>(Idle.class);
  private final Queue<Backlog> backlogs =
      new PriorityQueue<>(Comparator.comparingDouble(Backlog::weight));
  private final List<MemoryEviction> partitions = new ArrayList<>();
  private final List<Unread> inTails = new ArrayList<>();
  private final Queue<MemoryEviction> withLargeTail = new ArrayDeque<>();
  private final List<Unconfirmed> unconfirmed = new ArrayList<>();
  private long unconfirmedBytes;
  private boolean partial;

  /** How far a subscription is behind. */
  static final class Lag {
    /** For how many surveys in a row it has been late. */
    final int late;

    /** It is late again unless this cursor reaches this offset. */
    Cursor cursor;

    long end;
    long bytes;

    /** Whether an eviction has moved its cursors, which is no progress of its own. */
    boolean evicted;

    Lag(int late, Cursor cursor, long end) {
      this.late = late;
      this.cursor = cursor;
      this.end = end;
    }

    boolean isStillLate() {
      return evicted || cursor.position() < end;
    }

    double slowness() {
      return (late + 1.0) * bytes;
    }
  }

  /** Messages that no reader in memory waits for. */
  record IdleMessages(MemoryEviction partition, long bytes) {}

  /** A partition whose messages from an offset on wait for the journal. */
  record Unconfirmed(Partition partition, long offset) {
    boolean hasAdvanced() {
      return partition.visible() > offset;
    }
  }

  /** A cursor's unread messages. */
  record Backlog(MemoryEviction partition, Unread unread, Subscription subscription, Lag lag) {
    long bytes() {
      return unread.bytes();
    }

    boolean isLate() {
      return lag.late > 0;
    }

    double weight() {
      return (lag.late + 1.0) * bytes();
    }
  }

  /** Begins a survey, given the {@link #lags} of the previous one. */
  MemorySurvey(Iterator<BrokerTopic> topics, Map<Subscription, Lag> earlier, int maxBacklogs) {
    this.topics = topics;
    this.earlier = earlier;
    this.maxBacklogs = maxBacklogs;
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
    long visible = visited.visible();
    Usage usage = partition.usage();
    partitions.add(partition);
    if (usage.hasLargeTail()) {
      withLargeTail.add(partition);
    }
    unconfirmedBytes += usage.unconfirmedBytes();
    if (usage.unconfirmedBytes() > 0 && unconfirmed.size() < MAX_UNCONFIRMED) {
      unconfirmed.add(new Unconfirmed(visited, visible));
    }
    if (usage.idleBytes() > 0) {
      idle(usage.idle()).add(new IdleMessages(partition, usage.idleBytes()));
    }
    for (Unread unread : usage.unread()) {
      if (unread.reader() instanceof Cursor cursor) {
        Lag lag = note(cursor, unread);
        if (unread.evictable()) {
          backlogs.add(new Backlog(partition, unread, cursor.subscription(), lag));
        }
      } else {
        inTails.add(unread);
      }
      if (backlogs.size() > maxBacklogs) {
        backlogs.remove();
        partial = true;
      }
    }
  }

  private Lag note(Cursor cursor, Unread unread) {
    Lag before = earlier.get(cursor.subscription());
    int late = before != null && before.isStillLate() ? before.late + 1 : 0;
    Lag lag =
        lags.computeIfAbsent(cursor.subscription(), ignored -> new Lag(late, cursor, unread.end()));
    if (before != null && before.cursor == cursor && unread.position() < before.end) {
      lag.cursor = cursor;
      lag.end = before.end;
    }
    lag.bytes += unread.bytes();
    return lag;
  }

  Map<Subscription, Lag> lags() {
    return lags;
  }

  /** Returns the most that the cursors of one subscription could give up. */
  long largestEvictableBytes() {
    Map<Subscription, Long> bytes = new HashMap<>();
    backlogs.forEach(one -> bytes.merge(one.subscription(), one.bytes(), Long::sum));
    return bytes.values().stream().reduce(0L, Math::max);
  }

  /** Returns the backlogs that tails hold for their members. */
  List<Unread> inTails() {
    return inTails;
  }

  List<MemoryEviction> partitions() {
    return partitions;
  }

  /** Returns the partitions whose last chunk is large. The caller may change the queue. */
  Queue<MemoryEviction> withLargeTail() {
    return withLargeTail;
  }

  /** Returns the memory that cannot give way until the journal has confirmed it. */
  long unconfirmedBytes() {
    return unconfirmedBytes;
  }

  /** Returns some of the partitions that hold {@link #unconfirmedBytes}. */
  List<Unconfirmed> unconfirmed() {
    return unconfirmed;
  }

  /** Returns whether some backlogs were left out. */
  boolean isPartial() {
    return partial;
  }

  /** Returns the idle messages of a kind, longest first. The caller may change the queue. */
  Queue<IdleMessages> idle(Idle kind) {
    return idle.computeIfAbsent(
        kind, ignored -> new PriorityQueue<>((a, b) -> Long.compare(b.bytes(), a.bytes())));
  }

  /**
   * Returns some backlogs, those of the slowest subscription first. A subscription is the slower,
   * the more it holds and the longer it has been late. Its largest backlog comes first.
   */
  List<Backlog> slowestFirst(Predicate<Backlog> which) {
    return backlogs.stream()
        .filter(which)
        .sorted(
            Comparator.<Backlog>comparingDouble(one -> -one.lag().slowness())
                .thenComparingInt(one -> one.subscription().id())
                .thenComparingLong(one -> -one.bytes()))
        .toList();
  }
}
