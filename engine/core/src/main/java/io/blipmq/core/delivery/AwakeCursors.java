package io.blipmq.core.delivery;

import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.Share;
import java.util.ArrayList;
import java.util.List;

/**
 * The cursors of a subscription that are awake (see {@link CursorParts}). Guarded by the
 * subscription's lock.
 *
 * <p>A cursor falls asleep when its partition maintains it, unless it has been polled since the
 * last time. That is too late if thousands of topics get a message at once. So a subscription keeps
 * only as many cursors awake as fit into a small part of the free memory, and puts others to sleep
 * in turn.
 */
final class AwakeCursors {
  /** This many may stay awake however little memory is left, so that busy cursors stay fast. */
  private static final int MIN_ALLOWED = 8;

  /** One subscription's awake cursors may take this fraction of the free memory. */
  private static final int FREE_DIVISOR = 32;

  /** This many may hold messages however little memory is left. */
  private static final int MIN_HOLDING = 64;

  private final Subscription subscription;
  private final ArrayList<Cursor> cursors = new ArrayList<>(1);

  /** The index of the cursor that was last asked to sleep. */
  private int hand;

  /** How many cursors have woken since the last {@link #trim}. */
  private int woken;

  AwakeCursors(Subscription subscription) {
    this.subscription = subscription;
  }

  void add(Cursor cursor, CursorParts parts) {
    parts.index = cursors.size();
    cursors.add(cursor);
    woken++;
  }

  void remove(CursorParts parts) {
    Cursor last = cursors.removeLast();
    if (parts.index < cursors.size()) {
      cursors.set(parts.index, last);
      last.parts().index = parts.index;
    }
  }

  void shrink() {
    cursors.trimToSize();
  }

  List<Cursor> all() {
    return cursors;
  }

  /**
   * Puts cursors to sleep if too many are awake, with work in proportion to the number that woke.
   * The caller must not be using any cursor's parts. Does nothing inside another action under the
   * lock, which might be.
   */
  void trim() {
    if (woken == 0 || !subscription.lock.isHeldOnce()) {
      return;
    }
    long allowed = allowed();
    for (long tries = 2L * woken; tries > 0 && cursors.size() > allowed; tries--) {
      hand = (hand + 1) % cursors.size();
      cursors.get(hand).sleep();
    }
    woken = 0;
  }

  private long allowed() {
    EngineServices services = subscription.services();
    if (services.environment().limitDivisor() > 1) {
      // A simulation has few cursors, and must see them sleep.
      return 0;
    }
    MemoryBudget budget = services.budget();
    long free = budget.bytes(Share.NEARLY_FULL) - budget.usedBytes();
    return Math.max(MIN_ALLOWED, free / FREE_DIVISOR / CursorParts.BYTES);
  }

  /**
   * Returns whether no further cursor may begin to hold messages, which would keep it awake: many
   * do, and even the consumers' margin above the memory limit is used up.
   */
  boolean isFull() {
    return cursors.size() > MIN_HOLDING && !subscription.services().budget().fitsMargin(0);
  }
}
