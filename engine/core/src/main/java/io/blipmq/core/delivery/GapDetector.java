package io.blipmq.core.delivery;

import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.core.delivery.Bookmark.Mark;
import io.blipmq.core.delivery.Bookmark.Replay;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.arrival.Missed;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of the offsets that a subscriber's cursors skip are gaps, and keeps one notice for
 * all of them until it is told. Guarded by the subscription's lock.
 *
 * <p>In the log, a resume begins somewhat before its bookmark. A hole there is a gap only if no
 * finished message follows it. The merge reads all finished messages before it delivers another, so
 * the holes are judged at the first delivery, or once the cursors have caught up.
 */
final class GapDetector {
  private static final String REMOVED = "the broker no longer has them";
  private static final String PURGED = "their topic was purged";
  private static final String DAMAGED = "the journal could not read them";

  private final Subscription subscription;
  private final Runnable signal;

  /** Where the subscriber began, or resumed. */
  private Mark start = Mark.START;

  private @Nullable Replay replay;

  /** How far its bookmark covered memory-only messages; null unless it resumed at a number. */
  private @Nullable ArrivalMark passed;

  /** Null unless a replay has resumed before its first numbered mark. */
  private @Nullable OldPlace old;

  /** The holes that are not judged yet; null unless a resume is reading up to its bookmark. */
  private @Nullable Map<Cursor, Missed> holes;

  private @Nullable Gap untold;
  private boolean doubted;

  GapDetector(Subscription subscription, Runnable signal) {
    this.subscription = subscription;
    this.signal = signal;
  }

  /** Sets the place before which nothing counts as missed. */
  void begin(Mark mark, @Nullable Replay started, @Nullable OldPlace amongOld) {
    assert subscription.lock.isHeld();
    old = amongOld;
    start = mark;
    replay = started;
    judgeHoles();
    passed = null;
  }

  /** Notes that the subscriber has got the memory-only messages up to a mark, and perhaps more. */
  void resumed(Mark mark) {
    passed = old == null || mark.number() > 0 ? place(mark) : null;
  }

  /** Returns a place as a partition understands it. */
  ArrivalMark place(Mark mark) {
    long since = replay == null ? mark.number() : replay.since();
    return new ArrivalMark(mark.number(), mark.offset(), since);
  }

  /** Notes that a resume reads the log. */
  void seeksInLog() {
    holes = holes == null ? new HashMap<>() : holes;
  }

  /** Notes that a cursor has skipped a message from before its bookmark. */
  void skippedFinished(Cursor cursor) {
    if (holes != null) {
      holes.remove(cursor);
    }
  }

  boolean hasHole(Cursor cursor) {
    return holes != null && holes.containsKey(cursor);
  }

  /** Returns whether a cursor has no hole, or its next message shows that the hole is a gap. */
  boolean canJudge(Cursor cursor, long nextArrival) {
    return !hasHole(cursor) || (old == null && nextArrival > start.number());
  }

  /** Judges the hole of a cursor whose topic is about to rest. */
  void judgeHole(Cursor cursor) {
    Missed missed = holes == null ? null : holes.remove(cursor);
    if (missed != null) {
      add(missed, REMOVED);
    }
  }

  boolean hasHolesToJudge() {
    return holes != null;
  }

  void judgeHoles() {
    assert subscription.lock.isHeld();
    Map<Cursor, Missed> left = holes;
    if (left != null) {
      holes = null;
      left.values().forEach(missed -> add(missed, REMOVED));
    }
  }

  /** Judges a range of offsets that ends without an acknowledgement. */
  void ended(Cursor cursor, long from, long to, Outcome outcome) {
    if (old != null
        && (outcome == Outcome.SKIPPED || outcome == Outcome.EXPIRED)
        && isOldAndFinished(old, cursor, from, to)) {
      return;
    }
    String reason = reason(outcome);
    if (reason == null) {
      return;
    }
    if (from < cursor.position()) {
      // It waited for a delivery, which may have been its first.
      add(Gap.possible(reason));
      return;
    }
    Backlog backlog = cursor.backlog();
    boolean atHand = isOneAtHand(backlog, from, to);
    Message message = atHand ? backlog.message(from) : null;
    if (message != null) {
      if (cursor.whyUnwanted(from, message) == null
          && !expiredBeforeStart(cursor, backlog.arrival(from), message)) {
        boolean mayRepeat =
            passed != null
                && cursor.partition().droppable(message)
                && cursor
                    .partition()
                    .arrivals()
                    .mayBeUnmarked(backlog.arrival(from), passed.arrival());
        add(mayRepeat ? Gap.possible(reason) : Gap.certain(reason));
      }
    } else if (!atHand || backlog.readsLog()) {
      Missed missed = missed(cursor, from, to);
      if (holes == null || !backlog.readsLog()) {
        add(missed, reason);
      } else if (missed != Missed.NONE) {
        holes.merge(cursor, missed, Missed::or);
      }
    }
  }

  /** Notes that a wanted message of a light topic ends undelivered. */
  void ended(Outcome outcome) {
    add(Gap.certain(Objects.requireNonNull(reason(outcome))));
  }

  /** A cursor can pass over such a message without asking whether it is finished. */
  private static boolean isOldAndFinished(OldPlace old, Cursor cursor, long from, long to) {
    Backlog backlog = cursor.backlog();
    return from >= cursor.position()
        && isOneAtHand(backlog, from, to)
        && old.covers(cursor, from, backlog.arrival(from));
  }

  private static boolean isOneAtHand(Backlog backlog, long from, long to) {
    return to == from + 1 && backlog.isAtHand(from);
  }

  /** Returns why messages with an outcome are missed; null if they are no gap. */
  private static @Nullable String reason(Outcome outcome) {
    return switch (outcome) {
      case EXPIRED -> "their time to live ended";
      case CAPACITY -> "the subscriber fell behind by more than its capacity";
      case RETENTION -> "the topic's retention removed them";
      case PURGED -> PURGED;
      case MEMORY -> REMOVED;
      case DAMAGE -> DAMAGED;
      case ACKNOWLEDGED, REJECTED, RETRIES -> null; // delivered
      case FILTERED, BEFORE_START, SKIPPED -> null; // not asked for
      case CANCELED, DISCARDED -> null; // withdrawn by a client
      case UNRECORDED, FORGOTTEN -> null; // ended earlier
    };
  }

  private boolean expiredBeforeStart(Cursor cursor, long number, Message message) {
    long ttl = cursor.brokerTopic().ttlMillis(message);
    return replay != null
        && number <= replay.since()
        && ttl > 0
        && replay.startedMillis() - message.receivedMillis() >= ttl;
  }

  /** Judges the offsets that were gone when a cursor was placed. */
  void skippedGone(Cursor cursor, long from, long to) {
    add(missed(cursor, from, to), REMOVED);
  }

  /** Like {@link #skippedGone(Cursor, long, long)}, for a numbered place and no cursor. */
  void skippedGone(Partition partition, long from, long to) {
    add(missed(partition, from, to), REMOVED);
  }

  /** Adds a gap if a replay starts at an offset or a time whose messages have been removed. */
  void checkStart(StartPosition from) {
    List<Cursor> cursors = subscription.cursors();
    if (replay != null) {
      cursors.forEach(cursor -> checkDamage(cursor, from));
    }
    if (from instanceof StartPosition.Time) {
      cursors.forEach(cursor -> checkTime(cursor, from));
    } else if (from instanceof StartPosition.Offset(long offset)
        && offset > 0
        && cursors.size() == 1) {
      Cursor cursor = cursors.getFirst();
      boolean gone =
          cursor.names == null
              ? cursor.position() > offset && cursor.topic().equals(subscription.pattern())
              : cursor.partition().firstKept() > offset;
      if (gone) {
        add(Missed.CERTAIN, "the broker no longer has offset " + offset);
      }
    }
  }

  /** A new cursor that finds a shared page passes its holes before the subscriber has begun. */
  private void checkDamage(Cursor cursor, StartPosition from) {
    Partition partition = cursor.partition();
    long kept = partition.firstKept();
    if (cursor.position() <= kept || partition.countLost(kept, cursor.position()) == 0) {
      return;
    }
    long first =
        switch (from) {
          case StartPosition.Offset(long offset) -> Math.max(kept, offset);
          case StartPosition.Time(Instant time) -> partition.placeAt(time.toEpochMilli()).offset();
          default -> kept;
        };
    if (first < cursor.position() && partition.countLost(first, cursor.position()) > 0) {
      add(Missed.POSSIBLE, DAMAGED);
    }
  }

  /** Judges the offsets before a cursor that has moved to the start of a replay. */
  void startsAt(Cursor cursor, StartPosition from) {
    if (replay != null && cursor.position() <= cursor.partition().firstKept()) {
      skippedGone(
          cursor,
          from instanceof StartPosition.Offset(long offset) ? offset : 0,
          cursor.position());
      checkTime(cursor, from);
    }
  }

  /** Adds a gap if a replay by time begins before the history that a partition has left. */
  void checkTime(Cursor cursor, StartPosition from) {
    Partition partition = cursor.partition();
    if (from instanceof StartPosition.Time(Instant time)) {
      long millis = time.toEpochMilli();
      long kept = partition.firstKept();
      if (kept > partition.topic().firstOffset()
          && partition.placeAt(millis).offset() <= kept
          && partition.recovery().latestBefore(kept) >= millis) {
        add(partition.earliestMillis() >= millis ? Missed.CERTAIN : Missed.POSSIBLE, REMOVED);
      }
    }
  }

  /** Judges the offsets before a resumed cursor. In doubt, its first messages in the log decide. */
  void resumesAfterGone(Cursor cursor, long from) {
    Missed missed = missed(cursor, from, cursor.position());
    if (missed == Missed.POSSIBLE && old == null && holes != null && cursor.backlog().readsLog()) {
      holes.merge(cursor, missed, Missed::or);
    } else {
      add(missed, REMOVED);
    }
  }

  /** Judges a purge, before it moves the cursor. */
  void purged(Cursor cursor, long end) {
    if (cursor.nextOwn() < end) {
      add(missed(cursor, cursor.position(), end), PURGED);
    }
  }

  /** Judges the deletion of a topic. A subscription of that topic alone ends with an error. */
  void topicDeleted(Cursor cursor) {
    boolean hadHole = holes != null && holes.remove(cursor) != null;
    boolean ends =
        cursor.topic().equals(subscription.pattern()) && !cursor.brokerTopic().isPattern();
    if ((hadHole || cursor.lag() > 0) && !ends) {
      long end = cursor.partition().visible();
      boolean unread = cursor.position() < end && !mayHaveGot(cursor.partition(), end);
      add(unread ? Missed.CERTAIN : Missed.POSSIBLE, "topic " + cursor.topic() + " was deleted");
    }
  }

  private Missed missed(Cursor cursor, long from, long to) {
    return old == null
        ? missed(cursor.partition(), from, to)
        : unlessGot(old.missed(cursor, from, to), cursor.partition(), to);
  }

  private Missed missed(Partition partition, long from, long to) {
    Missed missed = from >= to ? Missed.NONE : partition.arrivals().missed(from, to, place(start));
    return unlessGot(missed, partition, to);
  }

  private Missed unlessGot(Missed missed, Partition partition, long end) {
    return missed == Missed.CERTAIN && mayHaveGot(partition, end) ? Missed.POSSIBLE : missed;
  }

  private boolean mayHaveGot(Partition partition, long end) {
    return passed != null && partition.arrivals().mayHaveGot(end, place(start), passed);
  }

  /** Adds a gap whose messages are unknown, so that a filter may have rejected all of them. */
  void add(Missed missed, String reason) {
    if (missed != Missed.NONE) {
      boolean certain =
          missed == Missed.CERTAIN
              && subscription.identity().filter().isEmpty()
              && !subscription.cursors.filtersNames();
      add(certain ? Gap.certain(reason) : Gap.possible(reason));
    }
  }

  private void add(Gap gap) {
    assert subscription.lock.isHeld();
    if (untold == null) {
      untold = gap;
      signal.run();
    } else if (gap.isCertain() && !untold.isCertain()) {
      untold = gap;
    }
  }

  void doubt() {
    doubted = true;
  }

  boolean hasUntold() {
    return untold != null;
  }

  /** Returns the notice to tell now, if there is one. */
  @Nullable Gap take() {
    assert subscription.lock.isHeld();
    Gap gap = untold;
    untold = null;
    return gap != null && doubted ? Gap.possible(gap.reason()) : gap;
  }

  /** Notes a message that was delivered with a bookmark that reaches only {@code marked}. */
  static void noteUnmarked(Subscription reader, DeliverySource source, long number, long marked) {
    BrokerTopic topic = source.brokerTopic();
    if (topic != null) {
      topic.partitions().get(source.partitionIndex()).arrivals().deliveredUnmarked(number, marked);
      return;
    }
    reader.services().arrivals().unmarkedLight().add(number, marked);
    // The topic may have woken meanwhile, and has then copied those numbers.
    reader
        .partitionsOf(source.topic())
        .forEach(one -> one.arrivals().deliveredUnmarked(number, marked));
  }
}
