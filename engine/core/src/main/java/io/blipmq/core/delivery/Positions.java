package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicName;
import io.blipmq.core.delivery.status.SeekPreview;
import io.blipmq.core.delivery.tail.TailPosition;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.runtime.DeferringLock;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Reads and moves a subscription's positions, and settles offsets without delivering them. Any
 * thread: each method takes the subscription's lock.
 */
public final class Positions {
  private final Subscription subscription;
  private final DeferringLock lock;
  private final Cursors cursors;
  private final Consumers consumers;

  Positions(Subscription subscription) {
    this.subscription = subscription;
    this.lock = subscription.lock;
    this.cursors = subscription.cursors;
    this.consumers = subscription.consumers;
  }

  /** Returns the next offset to read in a partition; negative if it does not read it. */
  public long position(Partition partition) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      if (cursor != null) {
        return cursor.position();
      }
      TailMemberships.Pair pair = subscription.pair(partition);
      return pair == null ? -1 : pair.position();
    });
  }

  /** Like {@link #position(Partition)}, for one of the names that the partition stores. */
  public long position(Partition partition, String name) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      NameFilter names = cursor == null ? null : cursor.names;
      long since = names == null ? -1 : names.since(name);
      return since == Long.MAX_VALUE ? -1 : Math.max(since, position(partition));
    });
  }

  /** Returns whether the subscription has read all messages of its topics. */
  public boolean isCaughtUp() {
    return lock.call(() -> {
      ArrivalMerge merge = subscription.dispatcher.merge();
      return merge != null
          ? merge.isEmpty()
          : cursors.all().stream().allMatch(Cursor::isAtEnd) && subscription.resting.lag() == 0;
    });
  }

  /** Returns the names of all topics that the subscription reads, in order. */
  public List<String> topics() {
    return lock
        .call(() ->
            Stream.concat(
                    subscription.partitions().map(one -> one.topic().name()),
                    subscription.resting.rows(false).map(TopicRow::name))
                .toList())
        .stream()
        .sorted()
        .distinct()
        .toList();
  }

  /** Returns its partitions of the topics that are awake, ordered by topic and number. */
  public List<Partition> partitions() {
    return lock.call(() ->
        subscription
            .partitions()
            .sorted(
                Comparator.<Partition, String>comparing(one -> one.topic().name())
                    .thenComparingInt(Partition::index))
            .toList());
  }

  /** Returns the effect that a seek to an offset would have in one partition. */
  public SeekPreview preview(Partition partition, long offset) {
    return lock.call(() -> new CursorSeek(cursors.require(partition)).preview(offset));
  }

  /**
   * Moves to an offset in each partition of some topics, in the order of their names and the
   * partitions' numbers.
   *
   * @param forward whether to skip the messages before each offset, and leave the others alone
   */
  public void seek(List<Long> offsets, Predicate<String> topics, boolean forward) {
    record Place(String topic, int partition, LongConsumer seek) {}
    whileNoneRests(() -> {
      List<Place> all = new ArrayList<>();
      lock.run(() -> {
        for (Cursor cursor : cursors.inOrder()) {
          all.add(
              new Place(cursor.topic(), cursor.partitionIndex(), to -> seek(cursor, to, forward)));
        }
        subscription
            .resting
            .rows(false)
            .forEach(row -> {
              int id = row.id();
              all.add(new Place(row.name(), 0, to -> seekInRow(id, to, forward)));
            });
      });
      all.removeIf(place -> !topics.test(place.topic()));
      if (all.size() != offsets.size()) {
        throw new BlipException.Conflict(
            "there are "
                + offsets.size()
                + " positions, but the group reads "
                + all.size()
                + " partitions; repeat the dry run");
      }
      all.sort(Comparator.comparing(Place::topic).thenComparingInt(Place::partition));
      lock.run(() -> {
        for (int i = 0; i < all.size(); i++) {
          all.get(i).seek().accept(offsets.get(i));
        }
      });
    });
  }

  private static void seek(Cursor cursor, long offset, boolean forward) {
    if (cursor.hasEnded()) {
      return;
    }
    if (forward) {
      cursor.visit(awake -> new RangeSettlement(awake).skip(offset));
    } else {
      cursor.visit(awake -> new CursorSeek(awake).seek(new StartPosition.Offset(offset)));
    }
  }

  private void seekInRow(int topic, long offset, boolean forward) {
    RestingPositions.Rows rows = subscription.resting.rows;
    TopicRow row = Objects.requireNonNull(rows.row(topic));
    if (!forward || Objects.requireNonNull(row.position(subscription.id())).offset() < offset) {
      rows.seek(topic, subscription, new StartPosition.Offset(offset));
    }
  }

  /** Makes {@link #topics} include every topic in which a group's seek would move. */
  public void prepareSeek(StartPosition position) {
    if (Rewind.isPast(position)) {
      whileNoneRests(() -> subscription.resting.rows.wakeLight(subscription));
    }
  }

  /** Moves in every topic, and forgets the messages in flight. */
  public void seek(StartPosition position) {
    if (position instanceof StartPosition.LastCommitted) {
      lock.run(() -> cursors.seek(position));
      return;
    }
    RestingPositions resting = subscription.resting;
    if (!readsRows()) {
      lock.run(() -> seekCursors(position));
    } else if (subscription.named()) {
      resting.rows.locked(
          true,
          () -> {
            prepareSeek(position);
            lock.run(() -> {
              cursors.seek(position);
              for (int topic : resting.topics()) {
                resting.rows.seek(topic, subscription, position);
              }
            });
          });
    } else {
      resting.rows.locked(
          true, () -> resting.rewind(Rewind.to(position), () -> seekCursors(position)));
    }
  }

  private void seekCursors(StartPosition position) {
    SubscriberState state = subscription.subscriber;
    long since = state == null ? 0 : subscription.services().arrivals().next();
    cursors.seek(position);
    if (state != null) {
      state.begin(position, since);
    }
  }

  /** A topic never rests under a subscription of its name, which so needs no registry lock. */
  private boolean readsRows() {
    return subscription.pattern().isEmpty() || TopicName.isPattern(subscription.pattern());
  }

  private void whileNoneRests(Runnable action) {
    if (readsRows()) {
      subscription.resting.rows.locked(true, action);
    } else {
      action.run();
    }
  }

  /** Moves the cursors of all partitions but the first to the latest message. */
  void skipLaterPartitions() {
    lock.run(() ->
        cursors.all().stream()
            .filter(cursor -> cursor.partitionIndex() > 0)
            .forEach(cursor -> new CursorSeek(cursor).seek(new StartPosition.Latest())));
  }

  /** Settles a range of offsets that the cursor has not read. The end is exclusive. */
  public void settleAhead(Partition partition, long from, long to) {
    lock.run(() -> cursors.require(partition).settleAhead(from, to, Outcome.ACKNOWLEDGED));
  }

  /**
   * Settles a range of offsets in any state: unread, in flight with any consumer, or waiting for a
   * retry. The end is exclusive. Returns how many were not settled before.
   */
  public long discard(Partition partition, long from, long to) {
    return discard(partition, from, to, Outcome.DISCARDED);
  }

  /** Like {@link #discard(Partition, long, long)}, with another outcome. */
  public long discard(Partition partition, long from, long to, Outcome outcome) {
    return lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      return cursor == null ? 0L : new RangeSettlement(cursor).discard(from, to, outcome);
    });
  }

  /** Returns the offset below which everything is settled. */
  public long committed(Partition partition) {
    return lock.call(() -> cursors.require(partition).committed());
  }

  /** Returns how many offsets of a range are not settled. The end is exclusive. */
  public long unsettled(Partition partition, long from, long to) {
    return lock.call(() -> cursors.require(partition).settled().missing(from, to));
  }

  /** Returns how many separate ranges are settled above the first unsettled offset. */
  public int settledRanges(Partition partition) {
    return lock.call(() -> {
      Cursor cursor = cursors.of(partition);
      return cursor == null ? 0 : cursor.settled().rangeCount();
    });
  }

  /** Returns how many messages wait for a consumer: neither settled nor in flight. */
  public long waiting() {
    return waitingBefore(Long.MAX_VALUE);
  }

  /** Like {@link #waiting}, but does not count unread messages at or after {@code end}. */
  public long waitingBefore(long end) {
    return lock.call(() -> {
      TailMemberships tails = subscription.tails;
      long waiting =
          subscription.resting.lag() + (tails == null ? 0 : tails.lag(TailPosition::unread));
      for (Cursor cursor : cursors.all()) {
        waiting += cursor.unsettledBefore(end);
      }
      for (ConsumerState consumer : consumers.all()) {
        waiting -= consumer.inFlight.size();
      }
      return waiting;
    });
  }
}
