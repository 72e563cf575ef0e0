package io.blipmq.core.delivery;

import io.blipmq.core.delivery.tail.TailEntry;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.delivery.tail.TailPath;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Moves a member's partitions between its tail and cursors. A partition keeps its position, cursor
 * id, counters and unsettled deliveries. Guarded by the subscription's lock.
 */
final class TailCursors {
  private static final int RENAMED_BYTES = 72;

  /** A subscription with no more cursors than this keeps those that can explain a loss. */
  private static final int MAX_KEPT_FOR_OUTCOMES = 16;

  final PairCounters counters;
  private final TailMember member;
  private final Subscription subscription;
  private final TailMemberships memberships;

  /** The partitions that had a cursor before the subscription joined the tail. */
  private final Map<TailPartition, Renamed> renamed = new HashMap<>(0);

  private int highestRenamed;
  private int highestRenamedSlot = -1;

  private record Renamed(int id, TailPartition source) implements DeliverySource {
    @Override
    public BrokerTopic brokerTopic() {
      return source.brokerTopic();
    }

    @Override
    public int partitionIndex() {
      return source.partitionIndex();
    }

    @Override
    public boolean isPassive() {
      return source.isPassive();
    }

    @Override
    public boolean readsFromMemory() {
      return true;
    }

    @Override
    public Object index() {
      return source.index();
    }
  }

  TailCursors(TailMember member) {
    this.member = member;
    this.subscription = member.subscription;
    this.memberships = member.memberships;
    this.counters = new PairCounters(member::grown);
  }

  /** Returns a partition that has no cursor, under the id by which the consumer knows it. */
  DeliverySource named(TailPartition source) {
    Renamed own = source.slot() > highestRenamedSlot ? null : renamed.get(source);
    return own == null ? source : own;
  }

  /** Returns whether a partition has kept this id of its earlier cursor. */
  boolean hasId(int id) {
    return id <= highestRenamed && renamed.values().stream().anyMatch(one -> one.id == id);
  }

  /** Returns whether a partition gets no more messages, and a cursor would have nothing to do. */
  boolean isFinished(TailPartition source) {
    for (ConsumerState consumer : subscription.consumers.all()) {
      if (consumer.watchesCursors()) {
        return false;
      }
    }
    return source.partition().isClosed()
        && !member.hasCursor(source)
        && !member.isParked(source)
        && member.firstUnread(source) == null
        && named(source) instanceof TailPartition
        && memberships.window.of(source.id()).isEmpty();
  }

  /** Returns a partition's cursor, and makes it if there is none. */
  Cursor require(TailPartition source) {
    assert subscription.lock.isHeld();
    Partition partition = source.partition();
    if (member.hasCursor(source)) {
      return Objects.requireNonNull(subscription.cursors.of(partition));
    }
    Blocking.reached(member.isParked(source) ? TailPath.UNPARKED : TailPath.TOOK_CURSOR);
    long offset = member.position(source);
    TailEntry unread = member.firstUnread(source);
    ReadPosition place =
        unread != null && unread.offset <= offset
            ? new ReadPosition(unread.chunk, offset, 0)
            : partition.resume(offset);
    Cursor cursor = subscription.cursors.add(partition, named(source).id(), place);
    cursor.temporary = true;
    if (renamed.remove(source) != null) {
      member.grown(-RENAMED_BYTES);
    }
    // The entries keep the messages in memory until the cursor does.
    partition.follow(cursor, false);
    cursor.followed();
    member.useCursor(source);
    counters.moveTo(cursor, source, offset, memberships.window.moveTo(cursor));
    if (cursor.position() > offset) {
      missed(cursor, offset);
    }
    subscription.dispatcher.add(cursor);
    if (cursor.position() < partition.purged()) {
      new RangeSettlement(cursor).passOverPurged();
    }
    cursor.sleep();
    return cursor;
  }

  /** Counts and tells the loss of the messages that were removed while the pair was parked. */
  private void missed(Cursor cursor, long from) {
    long to = cursor.position();
    long purged = Math.clamp(cursor.partition.purged(), from, to);
    cursor.counters().countDropped(DropReason.MEMORY, to - purged);
    cursor.ledger().outcomes().set(from, purged, Outcome.PURGED);
    cursor.ledger().outcomes().set(purged, to, Outcome.MEMORY);
    SubscriberState state = subscription.subscriber;
    if (state != null) {
      state.gaps.skippedGone(cursor, from, to);
    }
  }

  /**
   * Like {@link #require}, but parks the pair and returns null if there is no room for a cursor.
   */
  @Nullable Cursor requireOrPark(TailPartition source) {
    return memberships.budget.hasSpareState() ? require(source) : requireUnlessRationed(source);
  }

  /**
   * Returns a cursor for a pair whose backlog a rule may shorten. While cursors are rationed, the
   * rule can wait for the next delivery, so it may return null. Only a shortage of memory then
   * parks messages that the journal lacks.
   */
  @Nullable Cursor forRule(TailEntry firstUnread, MemoryPressure pressure) {
    TailPartition source = firstUnread.source;
    boolean journaled =
        subscription.services().journaled()
            && source.partition().droppable() == firstUnread.chunk.droppableBefore();
    if (journaled || !memberships.turn.isNeeded(1)) {
      return requireUnlessRationed(source);
    }
    return pressure == MemoryPressure.NONE || subscription.keepsQos1()
        ? null
        : requireOrPark(source);
  }

  /** Like {@link #require}, but parks the pair and returns null if its cursor would need a turn. */
  @Nullable Cursor requireUnlessRationed(TailPartition source) {
    if (!memberships.turn.isNeeded(1)) {
      return require(source);
    }
    if (!member.isParked(source)) {
      park(source, member.position(source));
    }
    return null;
  }

  /**
   * Moves a pair that has no cursor back to an offset. If the journal keeps its messages, it stays
   * parked until a poll, because the caller holds the registry's lock.
   */
  void rewind(TailPartition source, long offset) {
    park(source, offset);
    if (memberships.turn.isFree(1) || source.partition().droppable() > 0) {
      requireUnlessRationed(source);
    }
  }

  /** Parks a pair that has no cursor, at or before its position. */
  void park(TailPartition source, long offset) {
    assert subscription.lock.isHeld();
    Blocking.reached(TailPath.PARKED);
    member.park(source, offset);
    subscription.dispatcher.checkTails();
  }

  /**
   * Ends a cursor that has nothing more to do; returns whether it has. The caller must not be using
   * any cursor's parts.
   *
   * @param mayPark whether to end it even though it has unread messages
   */
  boolean giveBack(Cursor cursor, TailPartition source, boolean mayPark) {
    assert subscription.lock.isHeld();
    if (source.isClosing() || !cursor.inspect(this::isPlain)) {
      return false;
    }
    if (!member.takeOver(source, cursor.position())) {
      // Such a cursor is all that keeps its next messages in memory.
      if (!mayPark
          || (cursor.readsFromMemory() && cursor.position() < cursor.partition.firstInMemory())) {
        return false;
      }
      park(source, cursor.position());
    }
    Blocking.reached(TailPath.RETURNED_CURSOR);
    counters.takeFrom(cursor, source);
    if (cursor.id() != source.id() && cursor.counters().delivered > 0) {
      renamed.put(source, new Renamed(cursor.id(), source));
      member.grown(RENAMED_BYTES);
      highestRenamed = Math.max(highestRenamed, cursor.id());
      highestRenamedSlot = Math.max(highestRenamedSlot, source.slot());
    }
    cursor.temporary = false;
    cursor.returned = true;
    subscription.cursors.remove(cursor);
    subscription.dispatcher.forget(cursor);
    cursor.forget();
    subscription.lock.later(() -> cursor.partition.unfollow(cursor));
    return true;
  }

  /** Returns whether a position and counters say all that the cursor knows. */
  private boolean isPlain(Cursor cursor) {
    SubscriberState state = subscription.subscriber;
    CursorCounters counted = cursor.counters();
    int kept = subscription.services().environment().limit(MAX_KEPT_FOR_OUTCOMES);
    return cursor.taken().isIdle()
        && cursor.parts().recoveredEnd <= cursor.position()
        && cursor.backlog().notBeforeMillis == 0
        && counted.lost == 0
        && (state == null || !state.gaps.hasHole(cursor))
        && (subscription.cursors().size() > kept || PairCounters.lossEnd(cursor, false) == 0);
  }
}
