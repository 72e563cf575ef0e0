package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.delivery.attempt.Holder;
import io.blipmq.core.delivery.tail.TailLink;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.runtime.Timeout;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a message may go to a consumer, and says why not. Every delivery passes through
 * {@link #admit}. Blocked pops and reports ask the same checks, so they cannot disagree with it. A
 * null result means that nothing is in the way. Guarded by the subscription's lock.
 */
final class DeliveryAdmission {
  /** How a message was chosen, which decides the checks that apply. */
  enum Source {
    /** It is the next unread message. */
    BACKLOG,
    /** It is a pending entry, so its key is free and its memory is counted. */
    PENDING,
    /** A client has picked it regardless of order, as a stack's pop does. */
    PICKED
  }

  /** How many unread messages a report inspects. */
  private static final int MAX_INSPECTED = 1_000;

  private final Subscription subscription;
  final UnackedShare share;
  private boolean paused;

  /** Null unless the group has a limit. */
  private @Nullable Limits limits;

  DeliveryAdmission(Subscription subscription) {
    this.subscription = subscription;
    this.share = new UnackedShare(subscription);
  }

  boolean isPaused() {
    return paused;
  }

  void pause(boolean pause) {
    paused = pause;
  }

  /**
   * Admits a delivery. If the consumer's sink then refuses a suspect, call {@link
   * Isolation#cancel}.
   *
   * @param entry the message's entry, if it is pending
   */
  @Nullable Refusal admit(
      Source source,
      Cursor cursor,
      Message message,
      @Nullable UnackedMessage entry,
      ConsumerState consumer) {
    Refusal refusal = ofGroup();
    if (refusal == null && source == Source.BACKLOG) {
      refusal = ofUnread(cursor, message, consumer);
    }
    if (refusal == null && source == Source.PICKED && ofReading(cursor) == Refusal.MEMORY) {
      refusal = Refusal.MEMORY;
    }
    if (refusal == null) {
      consumer.role.offered();
      refusal = ofConsumer(consumer, message.size());
    }
    Isolation worker = consumer.isolation;
    if (refusal == null
        && entry != null
        && worker != null
        && isSuspect(entry, consumer)
        && !worker.reserve(entry)) {
      return Refusal.SUSPECT;
    }
    return refusal;
  }

  /** Checks the limits of the whole group. Whoever lifts one must signal the consumers. */
  @Nullable Refusal ofGroup() {
    if (paused) {
      return Refusal.PAUSED;
    }
    return limits == null ? null : limits.refusal();
  }

  /** Applies the limits in a group's settings. */
  void limit(GroupSettings settings) {
    if (limits == null && !settings.hasLimits()) {
      return;
    }
    Limits changed = limits == null ? new Limits() : limits;
    changed.rate.configure(settings);
    changed.maxRunning = settings.maxRunning().orElse(0);
    subscription.services().timers().cancel(changed);
    limits = settings.hasLimits() ? changed : null;
    subscription.dispatcher.signalAll();
    subscription.consumers.all().forEach(ConsumerState::signalPollers);
  }

  boolean isLimited() {
    return limits != null;
  }

  /** Returns whether a further lease would exceed {@code max_running}. */
  boolean isAtRunningLimit() {
    return limits != null && limits.refusal() == Refusal.RUNNING_LIMIT;
  }

  /** Returns whether the whole lag is ended messages that a limit keeps from being dropped. */
  boolean holdsBackOnlyEnded() {
    if (limits == null || limits.refusal() == null || subscription.resting.lag() > 0) {
      return false;
    }
    int left = MAX_INSPECTED;
    for (Cursor cursor : subscription.cursors()) {
      int max = left;
      int ended = cursor.inspect(one -> countEnded(one, max));
      if (!cursor.inspect(one -> one.taken().haveAllEnded()) || ended < cursor.unread()) {
        return false;
      }
      left -= ended;
    }
    return true;
  }

  private static int countEnded(Cursor cursor, int max) {
    return cursor.backlog().countEndedOr(message -> false, max);
  }

  /** Counts an admitted delivery against the rate limit. A resumed lease starts nothing. */
  void delivered() {
    Limits counted = limits;
    if (counted != null) {
      counted.rate.delivered();
      if (subscription.keepsLeases() && counted.rate.beginRecord()) {
        subscription.lock.later(() -> subscription.afterRecorded(counted));
      }
    }
  }

  /** Waits for one interval, because the last delivery may have been just before the restart. */
  void restarted() {
    if (limits != null) {
      limits.rate.delivered();
    }
  }

  /** Returns whether consumers wait for a limit, so that {@link #signalIfLifted} will pick one. */
  boolean isAwaited() {
    return limits != null && limits.refused;
  }

  /** Signals a consumer if a limit no longer holds them back. Runs before the lock is released. */
  void signalIfLifted() {
    if (limits != null && limits.refused && limits.refusal() == null) {
      limits.refused = false;
      subscription.dispatcher.limitLifted();
    }
  }

  /** Checks whether a cursor may hold another message. */
  @Nullable Refusal ofReading(Cursor cursor) {
    if (cursor.taken().memory.isBeyondShare()) {
      return Refusal.MEMORY;
    }
    if (subscription.cursors.awake.isFull() && cursor.taken().count() == 0) {
      cursor.starved = true;
      return Refusal.MEMORY;
    }
    return cursor.pending().isAtKeyLimit() ? Refusal.KEY_LIMIT : null;
  }

  private @Nullable Refusal ofUnread(Cursor cursor, Message message, ConsumerState consumer) {
    String key = cursor.taken().laneKey(cursor.backlog().walker.offset, message);
    if (key != null && !cursor.pending().passes(key, consumer)) {
      return Objects.requireNonNullElse(ofReading(cursor), Refusal.KEY_BUSY);
    }
    return message.qos().min(consumer.qos) == QoS.AT_LEAST_ONCE ? ofReading(cursor) : null;
  }

  /** Checks whether a consumer may take a message of this size. */
  @Nullable Refusal ofConsumer(ConsumerState consumer, int bytes) {
    if (consumer.isolation != null && consumer.isolation.refusesOthers()) {
      return Refusal.ISOLATED;
    }
    return !consumer.inFlight.silent && consumer.role.hasCredit(bytes) ? null : Refusal.NO_CREDIT;
  }

  /** Returns whether an entry must run alone with this consumer. */
  boolean isSuspect(UnackedMessage entry, ConsumerState consumer) {
    return entry.isSuspect()
        && consumer.qos == QoS.AT_LEAST_ONCE
        && subscription.countsLostWorkers();
  }

  /** Returns why an idle consumer with credit would get nothing. Visits no message. */
  @Nullable Refusal ofMessages() {
    if (ofGroup() != null) {
      return ofGroup();
    }
    Refusal found = subscription.suspects.isEmpty() ? Refusal.EMPTY : Refusal.SUSPECT;
    if (subscription.resting.lag() > 0) {
      boolean wakes = subscription.services().budget().state().hasRoomToWake();
      found = wakes ? Refusal.JOURNAL : Refusal.MEMORY;
    }
    for (TailMember member : subscription.members()) {
      if (member.memberships.turn.isWaiting()) {
        // Its cursors wait too, because messages keep their order.
        return Refusal.TURN;
      }
      TailLink next = member.peek();
      if (member.memberships.turn.isPaused()) {
        found = Refusal.MEMORY;
      } else if (member.parkedCount() > 0 || (next != null && next.isReadable())) {
        return null;
      }
    }
    for (Cursor cursor : subscription.cursors()) {
      Refusal own = cursor.isAsleepAtEnd() ? Refusal.EMPTY : cursor.inspect(this::ofCursor);
      if (own == null) {
        return null;
      }
      found = weightier(found, own);
    }
    return found;
  }

  private @Nullable Refusal ofCursor(Cursor cursor) {
    subscription.checkReady(cursor);
    BacklogReader reader = cursor.backlog().reader();
    // Looking for the next message would read a page again that was released to free memory.
    boolean lacksPage = reader != null && !reader.holdsPages();
    boolean more = lacksPage ? cursor.pending().hasMore() : cursor.hasMore();
    return more ? null : ofIdle(cursor);
  }

  private Refusal ofIdle(Cursor cursor) {
    DeferredMessages deferred = cursor.taken().deferred();
    if (deferred != null && (deferred.isReading() || deferred.hasDue())) {
      return deferred.isReading() ? Refusal.JOURNAL : Refusal.MEMORY;
    }
    if (!cursor.isAtEnd()) {
      return Objects.requireNonNullElse(ofReading(cursor), Refusal.JOURNAL);
    }
    return ofWaiting(cursor);
  }

  private static Refusal ofWaiting(Cursor cursor) {
    if (cursor.pending().behindKeys() > 0) {
      return Refusal.KEY_BUSY;
    }
    return cursor.taken().hasRetries() ? Refusal.BACKOFF : Refusal.EMPTY;
  }

  /** Returns why none of these consumers gets a message; null too if there is only no consumer. */
  @Nullable Refusal ofAll(List<ConsumerState> consumers) {
    Refusal ofGroup = ofGroup();
    if (ofGroup != null) {
      return paused ? ofGroup : Objects.requireNonNullElse(ofMessagesBehindLimit(), ofGroup);
    }
    Refusal ofMessages = ofMessages();
    Refusal found = null;
    for (ConsumerState consumer : consumers) {
      Refusal own = consumer.refusedSuspect ? Refusal.SUSPECT : ofConsumer(consumer, 1);
      if (own == null) {
        return ofMessages;
      }
      found = found == null ? own : weightier(found, own);
    }
    return found == null ? ofMessages : found;
  }

  /**
   * Returns why raising a limit would deliver nothing; null if it might. A group at its limit reads
   * no further, so this inspects the next unread messages.
   */
  private @Nullable Refusal ofMessagesBehindLimit() {
    Refusal found = Refusal.EMPTY;
    int left = MAX_INSPECTED;
    for (Cursor cursor : subscription.cursors()) {
      int max = left;
      Refusal own = cursor.inspect(one -> ofCursorBehindLimit(one, max));
      if (own == null) {
        return null;
      }
      found = weightier(found, own);
      left -= (int) Math.min(left, cursor.unread());
    }
    return subscription.suspects.isEmpty() && subscription.resting.lag() == 0 ? found : null;
  }

  private static @Nullable Refusal ofCursorBehindLimit(Cursor cursor, int max) {
    DeferredMessages deferred = cursor.taken().deferred();
    int unread =
        cursor
            .backlog()
            .countEndedOr(one -> cursor.taken().lane(cursor.position, one) != null, max);
    if (unread < cursor.unread()
        || cursor.pending().hasMore()
        || (deferred != null && (deferred.isReading() || deferred.hasDue()))) {
      return null;
    }
    return countEnded(cursor, unread) < unread ? Refusal.KEY_BUSY : ofWaiting(cursor);
  }

  private static Refusal weightier(Refusal a, Refusal b) {
    return a.compareTo(b) <= 0 ? a : b;
  }

  /** A group's limits. The timer fires when a lease expires that was never restored. */
  private final class Limits extends Timeout implements RecordedListener {
    final DeliveryRate rate = new DeliveryRate(subscription.services(), subscription.lock);
    int maxRunning;

    /** Whether a consumer may be waiting for a limit. */
    boolean refused;

    @Nullable Refusal refusal() {
      boolean full = maxRunning > 0 && running() >= maxRunning;
      if (!full && !rate.isExhausted()) {
        return null;
      }
      refused = true;
      return full ? Refusal.RUNNING_LIMIT : Refusal.RATE_LIMIT;
    }

    private long running() {
      long running = 0;
      for (ConsumerState consumer : subscription.consumers.all()) {
        running += consumer.inFlight.size();
      }
      long soonest = Long.MAX_VALUE;
      for (Cursor cursor : subscription.cursors()) {
        if (cursor.attempts == null) {
          continue;
        }
        for (Holder holder : cursor.attempts.holders().values()) {
          long left = subscription.keptLeases.left(holder).toNanos();
          if (left > 0) {
            running++;
            soonest = Math.min(soonest, left);
          }
        }
      }
      if (soonest != Long.MAX_VALUE) {
        subscription.services().timers().schedule(this, subscription.services().nanos() + soonest);
      }
      return running;
    }

    @Override
    protected void fire() {
      subscription.lock.run(DeliveryAdmission.this::signalIfLifted);
    }

    @Override
    public void recorded() {
      subscription.lock.run(rate::recorded);
    }

    @Override
    public void failed(BlipException reason) {
      recorded();
    }
  }
}
