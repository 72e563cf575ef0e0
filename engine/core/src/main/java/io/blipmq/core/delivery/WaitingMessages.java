package io.blipmq.core.delivery;

import io.blipmq.core.topic.Partition;
import java.util.List;

/**
 * A subscription seen as a list: the messages that are neither settled nor in flight. Any thread.
 */
public record WaitingMessages(Subscription subscription) {
  /**
   * Returns a partition's waiting offsets, as rising pairs of from (inclusive) and to (exclusive).
   */
  public List<Long> waitingRanges(Partition partition) {
    return subscription.lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      return cursor == null ? List.of() : new WaitingOffsets(cursor).ranges(0, Long.MAX_VALUE);
    });
  }

  /** Returns the highest waiting offset of a range, or -1. The end is exclusive. */
  public long lastWaiting(Partition partition, long from, long to) {
    return subscription.lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      if (cursor == null) {
        return -1L;
      }
      cursor.backlog().applyPolicies();
      subscription.checkReady(cursor);
      return new WaitingOffsets(cursor).last(from, to);
    });
  }

  /** Settles the waiting offsets of a range; returns how many. The end is exclusive. */
  public long discardWaiting(Partition partition, long from, long to) {
    return subscription.lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      return cursor == null ? 0L : new WaitingOffsets(cursor).discard(from, to);
    });
  }
}
