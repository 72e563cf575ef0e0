package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a cursor's unread messages, and applies the rules that limit them: retention, TTL and
 * overflow. Guarded by the subscription's lock.
 */
public final class Backlog extends BacklogPosition {
  /** One eviction drops this fraction of the unread messages. */
  private static final int EVICTED_DIVISOR = 8;

  Backlog(Cursor cursor) {
    super(cursor);
  }

  /**
   * Counts the next messages in memory that have ended or pass a test, up to a limit. Moves
   * nothing.
   */
  int countEndedOr(Predicate<Message> test, int max) {
    long visible = partition.visible();
    var ahead = new ChunkWalker(walker.chunk, walker.offset);
    int count = 0;
    for (; count < max && ahead.before(visible); ahead.offset++) {
      Message message = ahead.message();
      if (message == null || cursor.recovery().awaitsHolder(ahead.offset)) {
        break;
      }
      if (DropRules.of(cursor, ahead.offset, message, ahead.deadlineNanos()) == null
          && !test.test(message)) {
        break;
      }
      count++;
    }
    return count;
  }

  /**
   * Delivers unread messages to a consumer; returns less than {@code max} if it may take no more.
   */
  // style: the one loop in which every unread message meets the rules, in their order
  int deliver(ConsumerState consumer, DeliverySink sink, int max) {
    long visible = partition.visible();
    long now = 0;
    int taken = 0;
    ArrivalMerge.CursorHead head = cursor.head;
    NameFilter names = cursor.names;
    while (taken < max && before(visible) && (head == null || walker.arrival() <= head.limit())) {
      Message message = walker.message();
      if (names != null && message != null && !names.claims(walker.offset, message)) {
        passOverOthers(names, visible);
        continue;
      }
      long deadline = walker.deadlineNanos();
      if (deadline != 0 && now == 0) {
        now = subscription.services().nanos();
      }
      boolean expired = deadline != 0 && now >= deadline;
      if (message == null && readsLog()) {
        cursor.passOverGap(walker.offset, ++walker.offset);
        continue;
      }
      boolean ahead = cursor.outOfTurn().isAhead(walker.offset);
      boolean heldBack = expired && message != null && DropRules.isHeldBack(cursor, message);
      Outcome unwanted = ahead ? null : whyUnwanted(message, expired && !heldBack);
      if (unwanted != null && (message == null || !cursor.recovery().awaitsHolder(walker.offset))) {
        cursor.passOver(walker.offset++, unwanted);
        continue;
      }
      if (ahead
          || message == null
          || cursor.redeliveries().restore(walker.offset, message, deadline)) {
        if (cursor.taken().isDeferred(walker.offset++)) {
          continue;
        }
        break;
      }
      if (heldBack) {
        if (cursor.pending().isFull()) {
          break;
        }
        cursor.pending().holdBack(walker.offset++, message, deadline);
        continue;
      }
      QoS qos = message.qos().min(consumer.qos);
      Refusal refusal =
          subscription.admission.admit(
              DeliveryAdmission.Source.BACKLOG, cursor, message, null, consumer);
      if (refusal == Refusal.KEY_BUSY) {
        cursor.pending().park(walker.offset++, message, deadline);
        continue;
      }
      if (refusal != null || !sink.accept(cursor, walker.offset, 1, qos, message)) {
        cursor.refused = refusal != Refusal.MEMORY && refusal != Refusal.KEY_LIMIT;
        break;
      }
      consumer.role.took(message.size(), qos);
      subscription.admission.delivered();
      if (qos == QoS.AT_LEAST_ONCE) {
        cursor.taken().deliveredFirst(walker.offset, message, deadline, consumer);
      } else {
        cursor.end(walker.offset, walker.offset + 1, Outcome.ACKNOWLEDGED);
      }
      walker.offset++;
      taken++;
    }
    cursor.counters().countDelivered(taken);
    commit();
    return taken;
  }

  /** Returns why the message at the walker's offset is passed over; null if it may be delivered. */
  private @Nullable Outcome whyUnwanted(@Nullable Message message, boolean expired) {
    if (message == null) {
      return expired ? Outcome.EXPIRED : Outcome.MEMORY;
    }
    if (expired) {
      return whyEnded(message);
    }
    if (notBeforeMillis > 0) {
      if (message.createdMillis() < notBeforeMillis) {
        return Outcome.SKIPPED;
      }
      reachStartTime();
    }
    if (walker.offset < dropBelow && walker.offset >= dropFrom && mayOverflow(message)) {
      return Outcome.CAPACITY;
    }
    return cursor.whyUnwanted(walker.offset, message);
  }

  /** Returns whether the overflow policy may drop a message. */
  private boolean mayOverflow(Message message) {
    return partition.droppable(message)
        && !(subscription.keepsQos1() && message.qos() == QoS.AT_LEAST_ONCE);
  }

  /** Returns the outcome of the expired message at the walker's offset. */
  private Outcome whyEnded(Message message) {
    Outcome unwanted = cursor.whyUnwanted(walker.offset, message);
    return Objects.requireNonNull(
        unwanted == null
            ? DropRules.of(cursor, walker.offset, message, walker.deadlineNanos())
            : unwanted);
  }

  /** Returns why the walker's message ends whatever the limits are; null if it does not. */
  private @Nullable Outcome whyGone(@Nullable Message message) {
    return message == null ? Outcome.MEMORY : cursor.whyUnwanted(walker.offset, message);
  }

  /**
   * Returns true only if {@link #passOverExpired}, {@link #applyPolicies} and {@link #leaveMemory}
   * have nothing to do for a sleeping cursor. Does not wake it.
   */
  static boolean isWithinLimits(Cursor cursor, MemoryPressure pressure) {
    Chunk chunk = cursor.chunk;
    long position = cursor.position;
    if (pressure == MemoryPressure.OUT || position < cursor.partition.retentionFloor()) {
      return false;
    }
    if (chunk == null) {
      return !cursor.isPassive();
    }
    return fitsCapacity(cursor, cursor.partition.visible(), 0)
        && position >= chunk.base()
        && position < chunk.end()
        && chunk.deadline(position) == 0
        && chunk.has(position)
        && !cursor.partition.isBehindMemory(cursor, chunk, pressure);
  }

  private static boolean fitsCapacity(Cursor cursor, long visible, int held) {
    NameFilter names = cursor.names;
    long unread =
        names == null ? visible - cursor.position : names.matches.countNoted(cursor.position);
    return unread + held <= cursor.subscription.settings().capacity();
  }

  /** Returns the offset before which no message is kept for this cursor. */
  long floor() {
    // The log keeps nothing for a passive cursor.
    return cursor.isPassive() && readsLog() ? partition.firstKept() : partition.retentionFloor();
  }

  /** Applies the retention and the overflow policy. */
  void applyPolicies() {
    NameFilter names = cursor.names;
    if (names != null) {
      skipOthers(partition.visible());
    }
    long floor = floor();
    if (position() < floor) {
      // The retention does not end a running job.
      retire(Math.min(floor, cursor.recovery().nextAwaitingHolder()));
    }
    cursor.pending().retire(floor);
    SubscriptionSettings settings = subscription.settings();
    Chunk memory = chunk();
    if (settings.holdsPublishersBack() || memory == null) {
      return;
    }
    int capacity = settings.capacity();
    long visible = partition.visible();
    if (fitsCapacity(cursor, visible, cursor.taken().held.size())
        || partition.droppable() - memory.droppableBefore() <= capacity) {
      return;
    }
    if (settings.overflow() == OverflowPolicy.DROP_OLDEST) {
      long kept = names == null ? visible - capacity : names.matches.startOfLast(capacity);
      dropBelow = Math.max(dropBelow, Math.min(visible, kept));
      holdOrDrop(dropBelow, 0);
    } else {
      holdOrDrop(visible, capacity);
      dropFrom = dropBelow > position() ? dropFrom : position() + capacity;
      dropBelow = visible;
    }
  }

  /**
   * When the backlog is evicted, a passive cursor gives up its pages. A cursor drops its oldest
   * messages if the log lacks them, or else switches to the log.
   */
  @Override
  void leaveMemory(MemoryPressure pressure) {
    if (pressure == MemoryPressure.OUT && readsLog() && cursor.isPassive()) {
      shelve();
    }
    boolean dropped = pressure == MemoryPressure.OUT && !readsLog() && dropOldest();
    super.leaveMemory(dropped ? MemoryPressure.HIGH : pressure);
  }

  /** Drops a part of the backlog that only memory has; returns whether it has dropped any. */
  private boolean dropOldest() {
    if (!subscription.services().journaled() && !cursor.isPassive()) {
      return false;
    }
    long from = walker.offset;
    long end = from + Math.ceilDiv(Math.max(0, partition.visible() - from), EVICTED_DIVISOR);
    while (standsBefore(end)) {
      Message message = walker.message();
      if (message != null && !partition.droppable(message)) {
        break;
      }
      Outcome gone = whyGone(message);
      if (gone == null && !cursor.outOfTurn().isAhead(walker.offset)) {
        cursor.counters().countDropped(DropReason.MEMORY, 1);
      }
      cursor.passOver(walker.offset++, Objects.requireNonNullElse(gone, Outcome.MEMORY));
    }
    commit();
    return walker.offset > from;
  }

  /** Skips expired messages, so that they do not pile up while no consumer polls. */
  void passOverExpired() {
    long visible = partition.visible();
    long now = subscription.services().clock().sweepNanos();
    while (standsBefore(visible)) {
      Message message = walker.message();
      long deadline = walker.deadlineNanos();
      if (message == null && readsLog()) {
        cursor.passOverGap(walker.offset, ++walker.offset);
        continue;
      }
      NameFilter names = cursor.names;
      if (names != null && message != null && !names.test(walker.offset, message)) {
        passOverOthers(names, visible);
        continue;
      }
      boolean ended = (deadline != 0 && now >= deadline) || isSettledAhead();
      if (message != null && (!ended || cursor.recovery().awaitsHolder(walker.offset))) {
        break;
      }
      Outcome outcome = message == null ? Outcome.MEMORY : whyEnded(message);
      cursor.passOver(walker.offset++, outcome);
    }
    commit();
  }

  /**
   * Like {@link #passOverExpired()}, on a page with all that the log has from the position up to
   * {@code end}. Returns whether a message of the page remains unread.
   */
  boolean passOverExpired(Chunk page, long end) {
    return walkOn(
        page,
        () -> {
          passOverExpired();
          if (!new ChunkWalker(page, walker.offset).before(end)) {
            long from = walker.offset;
            walker.offset = cursor.settled().firstUnsettled(Math.max(from, end));
            if (walker.offset > from) {
              cursor.passOverGap(from, walker.offset);
            }
            commit();
          }
        });
  }

  /** Leaves the log, because the first unread message is in memory, and skips expired ones. */
  void enterMemory() {
    long visible = partition.visible();
    do {
      passOverExpired();
    } while (readsLog() && !standsBefore(visible) && before(visible));
  }

  /** Returns whether the unread message at the walker's offset is already settled. */
  private boolean isSettledAhead() {
    return walker.offset < cursor.parts().recoveredEnd && cursor.settled().contains(walker.offset);
  }

  /** Skips the messages that the retention no longer keeps. */
  private void retire(long floor) {
    while (standsBefore(floor)) {
      Outcome outcome = Objects.requireNonNullElse(whyGone(walker.message()), Outcome.RETENTION);
      cursor.passOver(walker.offset++, outcome);
    }
    if (walker.offset < floor) {
      long from = walker.offset;
      for (UnackedMessage delivered : cursor.outOfTurn().between(from, floor)) {
        retire(from, delivered.offset);
        from = delivered.offset + 1;
      }
      retire(from, floor);
      skipTo(floor);
    }
    commit();
  }

  private void retire(long from, long to) {
    long own = from < to ? cursor.countOwn(from, to) : 0;
    if (own == 0 && from < to) {
      cursor.passOverOthers(from, to);
    } else if (own > 0) {
      if (readsLog()) {
        // After a restart, messages ahead of the position may be settled.
        cursor
            .counters()
            .countDropped(DropReason.RETENTION, Math.min(own, cursor.settled().missing(from, to)));
      }
      cursor.end(from, to, Outcome.RETENTION);
    }
  }

  /**
   * Moves past the messages before an offset: keeps up to {@code mostHeld} of them for delivery,
   * and drops the rest. Stops at the first message that must not be dropped, which waits in memory
   * or in the log with all later ones.
   */
  private void holdOrDrop(long target, int mostHeld) {
    while (standsBefore(target)) {
      Message message = walker.message();
      Outcome gone = whyGone(message);
      if (cursor.outOfTurn().isAhead(walker.offset)) {
        walker.offset++;
      } else if (gone != null) {
        cursor.passOver(walker.offset++, gone);
      } else if (!mayOverflow(Objects.requireNonNull(message))) {
        break;
      } else if (cursor.taken().held.size() < mostHeld) {
        cursor
            .taken()
            .move(
                cursor.taken().enter(walker.offset, message, walker.deadlineNanos(), null),
                EntryState.HELD);
        walker.offset++;
      } else {
        cursor.passOver(walker.offset++, Outcome.CAPACITY);
      }
    }
    commit();
  }
}
