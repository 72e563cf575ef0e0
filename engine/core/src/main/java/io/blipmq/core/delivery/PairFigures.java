package io.blipmq.core.delivery;

import io.blipmq.api.Position;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * The figures of a subscription in one partition, whether it has a cursor there or reads a tail.
 * Create it under the subscription's lock.
 */
record PairFigures(Position position, CursorCounters counters, long inFlight) {
  /** Returns null if the subscription does not read the partition. Makes no cursor. */
  static @Nullable PairFigures of(Subscription subscription, Partition partition, long nowMillis) {
    Cursor cursor = subscription.cursors.of(partition);
    if (cursor != null) {
      return cursor.inspect(one ->
          new PairFigures(
              one.standing(nowMillis),
              one.counters(),
              one.taken()
                  .deliveredInAnyOrder()
                  .filter(entry -> entry.state == EntryState.IN_FLIGHT)
                  .count()));
    }
    TailMemberships.Pair pair = subscription.pair(partition);
    return pair == null ? null : of(pair, nowMillis);
  }

  static PairFigures of(TailMemberships.Pair pair, long nowMillis) {
    TailMember member = pair.member();
    TailPartition source = pair.source();
    Subscription subscription = member.subscription;
    Collection<TailWindow.Unsettled> inFlight = member.memberships.window.of(pair.id());
    long next = pair.position();
    long committed = next;
    long oldest = member.firstVisibleMillis(source);
    for (TailWindow.Unsettled one : inFlight) {
      long since = one.message.visibleMillis();
      committed = Math.min(committed, one.offset);
      oldest = oldest == 0 ? since : Math.min(oldest, since);
    }
    long age = oldest == 0 ? 0 : subscription.services().clock().ageMillis(oldest, nowMillis);
    var counters = new CursorCounters(subscription, subscription.stalls, source.partition());
    member.cursors.counters.copyTo(counters, source, inFlight.size());
    var position =
        new Position(
            source.topic(),
            source.partitionIndex(),
            committed,
            next,
            source.partition().visible(),
            member.unread(source) + inFlight.size(),
            Duration.ofMillis(age));
    return new PairFigures(position, counters, inFlight.size());
  }
}
