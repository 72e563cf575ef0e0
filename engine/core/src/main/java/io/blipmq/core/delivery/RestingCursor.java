package io.blipmq.core.delivery;

import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import io.blipmq.core.topic.RowPosition;
import io.blipmq.core.topic.TopicRow;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Turns the cursor of a group or a persistent session into a {@link RowPosition}, and back. Any
 * thread that holds the registry lock; each method takes the subscription's lock.
 */
public record RestingCursor(Cursor cursor) {

  /** How much a topic has to rest. */
  public enum Urgency {
    /** Only if no consumer is about to read it. */
    LOW,
    /** Even if its consumers then have to wake it again, because too many topics are awake. */
    CROWDED,
    /** Even if it loses QoS 0 messages that nobody waits for, because memory is short. */
    SHORT
  }

  /** Returns whether a position can stand for the cursor now. */
  public boolean isReady(Urgency urgency) {
    return cursor.subscription.lock.call(() -> isIdle(urgency));
  }

  private boolean isIdle(Urgency urgency) {
    Subscription subscription = cursor.subscription;
    if (subscription.hasEnded()
        || cursor.hasEnded()
        || cursor.hasDeferred()
        || subscription.journal().isUnrecorded(cursor)) {
      return false;
    }
    if (subscription.journal().isRecovering()) {
      cursor.recovery().follow();
    }
    if (cursor.position < cursor.partition.visible() && !mayLeaveUnread(urgency)) {
      return false;
    }
    return cursor.taken().isIdle()
        && cursor.settled().floor() == cursor.position
        && cursor.settled().rangeCount() == 0
        && cursor.parts().recoveredEnd <= cursor.position
        && cursor.position >= cursor.partition.purged()
        && (cursor.attempts == null || cursor.attempts.isEmpty())
        && cursor.ledger().fewOutcomes() != null;
  }

  private boolean mayLeaveUnread(Urgency urgency) {
    RestingPositions resting = cursor.subscription.resting;
    BacklogReader reader = cursor.backlog().reader();
    boolean atHand = reader == null || reader.holdsPages() || reader.awaitsPage();
    boolean busy =
        resting.isAttended()
            ? urgency == Urgency.LOW && atHand
            : urgency != Urgency.SHORT && reader != null && reader.head.isQueued();
    return !busy
        && !resting.isRecalled(cursor)
        && (cursor.partition.droppable() == 0
            || cursor.partition.arrivals().unloggedRemoval().offset() < cursor.position);
  }

  /** Ends the cursor of a closed partition, and returns its position; null if it is not ready. */
  public @Nullable RowPosition rest(TopicRow row, Urgency urgency) {
    Subscription subscription = cursor.subscription;
    return subscription.lock.<@Nullable RowPosition>call(() -> {
      if (!isIdle(urgency)) {
        return null;
      }
      var position =
          new RowPosition(
              subscription.id(),
              cursor.position,
              cursor.start,
              Objects.requireNonNull(cursor.ledger().fewOutcomes()),
              cursor.attempts == null ? 0 : cursor.attempts.seeks(),
              cursor.backlog().notBeforeMillis,
              cursor.recovery().atRest(),
              head(row),
              cursor.counters().snapshot());
      // The position comes first, so that no later message of another topic can overtake.
      subscription.resting.add(row, position);
      cursor.attempts = null;
      subscription.topicDeleted(cursor);
      cursor.returned = true;
      return position;
    });
  }

  private RowPosition.Head head(TopicRow row) {
    RowPosition.Head bound = row.headAt(cursor.position);
    if (cursor.position >= row.endOffset()) {
      return bound;
    }
    BacklogReader reader = cursor.backlog().reader();
    BacklogHead notes = reader == null ? new BacklogHead(cursor) : reader.head;
    var ahead = new ChunkWalker(cursor.backlog().walker.chunk, cursor.position);
    if (ahead.before(row.endOffset())
        && ahead.offset == cursor.position
        && ahead.chunk.has(ahead.offset)) {
      notes.note(ahead.chunk, ahead.offset);
    }
    return notes.atRest(bound);
  }

  /**
   * Gives a subscription its cursor in a topic that is waking.
   *
   * @param recalled whether the topic wakes for the subscription's consumers
   */
  public static void wake(
      Subscription subscription,
      Partition partition,
      TopicRow row,
      RowPosition position,
      boolean recalled) {
    subscription.lock.run(() -> {
      ReadPosition place = partition.resume(position.offset());
      Cursor cursor =
          subscription.cursors.add(
              partition,
              new ReadPosition(place.chunk(), place.offset(), position.notBeforeMillis()));
      cursor.start = position.start();
      cursor.ledger().restore(position.record(row.id()));
      cursor.counters().restore(position.counters());
      cursor.recovery().wake(position.restart());
      if (position.seeks() != 0 && subscription.attempts() != null) {
        cursor.requireAttempts().seeks(position.seeks());
      }
      BacklogReader reader = cursor.backlog().reader();
      if (reader != null) {
        reader.head.wake(position.head());
      }
      subscription.journal().keepOffsetsIfNeeded(cursor);
      partition.follow(cursor, subscription.settings().holdsPublishersBack());
      cursor.followed();
      subscription.dispatcher.add(cursor);
      subscription.resting.woke(row, position, cursor, recalled);
    });
  }
}
