package io.blipmq.core.delivery;

import io.blipmq.core.port.Outcome;
import java.util.stream.Stream;

/**
 * Counts the messages of a lag whose TTL has ended; a group drops most of them only when their turn
 * comes. It checks only messages in memory, so the count can be too low. Use an instance once,
 * under the subscription's lock.
 */
final class ExpiredMessages {
  private static final int MAX_MESSAGES = 10_000;

  /** A sleeping cursor has to wake for the count. */
  private static final int MAX_CURSORS = 100;

  private long left = MAX_MESSAGES;

  /** Checks a bounded number of messages, for a report that is repeated. */
  long count(Subscription subscription) {
    return subscription.cursors().stream()
        .filter(cursor -> cursor.lag() > 0)
        .limit(MAX_CURSORS)
        .mapToLong(cursor -> cursor.inspect(awake -> read(awake.taken()) + unread(awake)))
        .sum();
  }

  private long read(UnackedMessages entries) {
    long checked = Math.min(left, entries.undelivered.size() + entries.unsettled.size());
    left -= checked;
    return Stream.concat(entries.undelivered.stream(), entries.unsettled.stream())
        .limit(checked)
        .filter(entry -> entry.state.isWaiting() && DropRules.of(entry) == Outcome.EXPIRED)
        .count();
  }

  private long unread(Cursor cursor) {
    long now = cursor.subscription.services().nanos();
    long visible = cursor.partition.visible();
    var ahead = new ChunkWalker(cursor.backlog().walker.chunk, cursor.position);
    long expired = 0;
    for (; left > 0 && ahead.before(visible); ahead.offset++, left--) {
      long deadline = ahead.deadlineNanos();
      if (deadline != 0
          && now >= deadline
          && !cursor.settled().contains(ahead.offset)
          && !cursor.outOfTurn().isAhead(ahead.offset)
          && !cursor.recovery().awaitsHolder(ahead.offset)
          && ahead.message() != null) {
        expired++;
      }
    }
    return expired;
  }
}
