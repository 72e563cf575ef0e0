package io.blipmq.core.delivery;

import io.blipmq.core.delivery.tail.TailBudget;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.runtime.Timeout;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A subscription's permission to make many cursors. Turns ration memory while the tails are
 * crowded, and otherwise only keep a mass return from taking all processor time. Guarded by the
 * subscription's lock.
 *
 * <p>Only a poll asks for a turn, so a stalled subscriber takes none. A turn is not for waiting on
 * a consumer: once the cursors have their pages, it passes to the next subscription, and they stay.
 * If memory has no room for that, they keep the turn for a slice of time, and are then parked.
 */
final class TailTurn extends Timeout {
  /** A subscription needs no turn for this many cursors. */
  private static final int FREE_CURSORS = 32;

  /** Unless the tails are crowded, it needs none to make this many at once. */
  private static final int UNPACED_CURSORS = 256;

  private static final long RETRY_NANOS = 100_000_000;
  private static final long SLICE_NANOS = 2_000_000_000;

  /** A slice is this much longer for each cursor, so that it is worth making them. */
  private static final long NANOS_PER_CURSOR = 1_000_000;

  /** A consumer is slow if, for this long, it takes fewer messages than a slice allows for. */
  private static final long SAMPLE_NANOS = 500_000_000;

  /** With its reader and its page, a cursor in the journal takes this many times the memory. */
  private static final int JOURNAL_WEIGHT = 6;

  /** The weight is judged by a sample of this many partitions, because each takes a lock. */
  private static final int MAX_WEIGHED = 256;

  private enum State {
    IDLE,
    /** Waits in the budget's queue for the {@code pending} cursors. */
    QUEUED,
    /** Has reserved the {@code lent} cursors, and has yet to make the {@code pending} ones. */
    RUNNING,
    /** Was refused further cursors while running, and must queue again for all that it needs. */
    OUTGROWN,
    /** Has passed its turn on, and keeps its cursors until they catch up or memory is short. */
    RESTING
  }

  private final Subscription subscription;
  private final TailMemberships memberships;
  private final TailBudget budget;
  private State state = State.IDLE;
  private int pending;
  private long lent;
  private long sliceEndNanos;

  /** How many cursors the budget counts for each one of this turn. */
  private int weight = 1;

  /** When the consumer's pace is next judged, and the deliveries that it must have by then. */
  private long sampleEndNanos;

  private long dueDeliveries;

  /** Whether the consumer has held up a turn since it last caught up. */
  private boolean slow;

  // These hold in any state, because a full window also pauses the members.
  private @Nullable Refusal pausedFor;
  private boolean timed;

  TailTurn(Subscription subscription, TailMemberships memberships) {
    this.subscription = subscription;
    this.memberships = memberships;
    this.budget = memberships.budget;
  }

  /** Returns whether so many further cursors are few enough to be made at any time. */
  boolean isFree(int cursors) {
    int free = subscription.services().environment().limit(FREE_CURSORS);
    return subscription.cursors().size() + cursors <= free;
  }

  /** Returns whether so many further cursors are rationed. */
  boolean isNeeded(int cursors) {
    return !isFree(cursors) && budget.isCrowded();
  }

  /**
   * Returns whether the subscriber polls on its program's own thread; only those keep no marks. It
   * must not yield, because a receive without a timeout would then report that nothing waits.
   */
  boolean isLocal() {
    SubscriberState subscriber = subscription.subscriber;
    return subscriber != null && !subscriber.keepsMarks;
  }

  private boolean isPaced(int cursors) {
    return cursors > UNPACED_CURSORS && !isLocal();
  }

  /** Asks for so many further cursors. If it returns false, the members are paused. */
  boolean take(int cursors) {
    return take(cursors, cursors);
  }

  /** Like {@link #take(int)}, for a caller that makes only some now, and then asks for the rest. */
  boolean take(int cursors, int now) {
    assert subscription.lock.isHeld();
    if (!isNeeded(cursors) && !isPaced(cursors)) {
      pending = state == State.QUEUED ? pending : 0;
      return true;
    }
    if (state == State.IDLE || state == State.RESTING) {
      weight = weigh();
      state = State.QUEUED;
    }
    if (state == State.QUEUED) {
      pending = cursors;
      begin();
    } else {
      state = cursors <= pending || budget.mayGrow(lent * weight) ? State.RUNNING : State.OUTGROWN;
    }
    if (state != State.RUNNING) {
      pause(Refusal.TURN);
      return false;
    }
    lend(Math.max(0, cursors - pending));
    pending = cursors - now;
    return true;
  }

  private int weigh() {
    long parked = 0;
    long inJournal = 0;
    for (TailMember member : memberships.members) {
      List<TailPartition> sources = member.parked();
      int step = Math.ceilDiv(sources.size(), MAX_WEIGHED);
      for (int i = 0; i < sources.size(); i += step) {
        TailPartition source = sources.get(i);
        parked += step;
        inJournal += member.position(source) < source.partition().firstInMemory() ? step : 0;
      }
    }
    return subscription.services().journaled() && 2 * inJournal > parked ? JOURNAL_WEIGHT : 1;
  }

  private void begin() {
    if (budget.beginTurn(this, (long) pending * weight, slow)) {
      state = State.RUNNING;
      lent = pending;
      beginSlice();
      beginSample();
      schedule();
    }
  }

  private void beginSlice() {
    sliceEndNanos = subscription.services().nanos() + SLICE_NANOS;
  }

  private void beginSample() {
    sampleEndNanos = subscription.services().nanos() + SAMPLE_NANOS;
    dueDeliveries = merge().deliveries() + SAMPLE_NANOS / NANOS_PER_CURSOR;
  }

  private ArrivalMerge merge() {
    return Objects.requireNonNull(subscription.dispatcher.merge());
  }

  private void lend(long cursors) {
    lent += cursors;
    budget.lend(cursors * weight);
  }

  void cursorReturned() {
    if (lent > 1) {
      lend(-1);
    } else if (lent == 1) {
      leave(State.RESTING);
    }
  }

  void end() {
    slow = false;
    leave(State.IDLE);
  }

  private void leave(State next) {
    assert subscription.lock.isHeld();
    state = next;
    pending = 0;
    lend(-lent);
    budget.withdraw(this);
  }

  /** Keeps the members from delivering for a moment, because they lack memory or a turn. */
  void pause(Refusal reason) {
    pausedFor = reason;
    schedule();
  }

  boolean isPaused() {
    return pausedFor != null;
  }

  boolean isWaiting() {
    return pausedFor == Refusal.TURN;
  }

  /** Lets the members try again. */
  void resume() {
    pausedFor = null;
    subscription.dispatcher.checkTails();
    SubscriberState subscriber = subscription.subscriber;
    if (subscriber != null) {
      subscriber.signalIfAwaited();
    }
  }

  private void schedule() {
    if (!timed) {
      timed = true;
      subscription
          .services()
          .timers()
          .schedule(this, subscription.services().nanos() + RETRY_NANOS);
    }
  }

  @Override
  protected void fire() {
    subscription.lock.run(() -> {
      timed = false;
      if (state == State.QUEUED && !isPaced(pending) && !budget.isCrowded()) {
        leave(State.RESTING);
      } else if (state == State.QUEUED) {
        begin();
      }
      if (isPaused() && state != State.QUEUED) {
        resume();
      }
      if (state != State.IDLE && state != State.QUEUED) {
        review();
      }
      if (state != State.IDLE) {
        schedule();
      }
    });
  }

  private void review() {
    if (merge().isEmpty()) {
      end();
    } else if (state == State.RESTING) {
      if (isNeeded(0) && budget.needsRoomBack()) {
        park();
      }
    } else if (pending == 0
        && !merge().awaitsPage()
        && budget.isTurnAwaited()
        && budget.hasRoomToRest()) {
      leave(State.RESTING);
    } else if (state == State.OUTGROWN || isOverdue()) {
      slow |= state == State.RUNNING;
      if (budget.isCrowded()) {
        park();
      } else {
        leave(State.RESTING);
      }
    }
  }

  /** Returns whether a running turn has kept others waiting for long enough. */
  private boolean isOverdue() {
    long now = subscription.services().nanos();
    boolean awaitsPage = merge().awaitsPage();
    if (pending > 0 || awaitsPage || merge().deliveries() >= dueDeliveries) {
      beginSample();
    } else if (now >= sampleEndNanos && budget.isTurnAwaitedByPrompt()) {
      return true;
    }
    boolean crowded = budget.isCrowded();
    long extraNanos = crowded ? Math.max(0, lent - pending) * NANOS_PER_CURSOR : 0;
    boolean over = now >= sliceEndNanos + extraNanos;
    // Parking would discard the pages, so the consumer gets a whole slice after them.
    if ((awaitsPage && crowded) || (over && !budget.isTurnAwaited())) {
      beginSlice();
      return false;
    }
    return over;
  }

  private void park() {
    pause(Refusal.TURN);
    memberships.parkCursors();
    leave(State.IDLE);
  }
}
