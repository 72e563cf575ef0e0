package io.blipmq.core.subscription;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.core.backlog.BacklogReader;
import io.blipmq.core.backlog.ChunkWalker;
import io.blipmq.core.context.SubscriptionSettings;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.MemoryPressure;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The unread part of a partition for one cursor, and the rules that limit it: retention, TTL,
 * overflow and memory. Guarded by the subscription's lock; publishers read {@code chunk} and {@code
 * position} without it.
 *
 * <p>It walks along the partition's chunks in memory or, with a {@link BacklogReader}, along pages
 * from the log.
 */
public final class Backlog implements BacklogReader.Owner {
  /** Returned instead of an arrival number when no message can be read now. */
  static final long UNREADABLE = BacklogReader.UNREADABLE;

  private final Cursor cursor;
  private final Subscription subscription;
  private final Partition partition;
  private final ChunkWalker walker = new ChunkWalker(Chunk.none(), 0);
  private final Runnable roomMade;
  private @Nullable BacklogReader backlog;
  private volatile @Nullable Chunk chunk;
  private volatile long position;

  /** Droppable messages from this offset up to {@link #dropBelow} (exclusive) are skipped. */
  private long dropFrom;

  private long dropBelow;

  /** Messages created before this time are skipped, until the first newer one. */
  private long notBeforeMillis;

  /** The creation time of the first unread message, noted when the backlog switched to the log. */
  private long leftCreatedMillis;

  Backlog(Cursor cursor, Partition partition) {
    this.cursor = cursor;
    this.subscription = cursor.subscription;
    this.partition = partition;
    this.roomMade = partition::roomMade;
  }

  /** The chunk to be read next; null if it has to be read from the log. Any thread. */
  @Nullable Chunk chunk() {
    return chunk;
  }

  /** The offset to be read next. Any thread. */
  @Override
  public long position() {
    return position;
  }

  /** Returns whether a message can be read now. */
  boolean hasMore() {
    long visible = partition.visible();
    if (position >= visible) {
      return false;
    }
    boolean more = backlog == null || before(visible);
    commit();
    return more;
  }

  /**
   * Arranges for the cursor to become ready when there is more; returns true if there already is.
   */
  boolean awaitMore() {
    BacklogReader reader = backlog;
    if (reader == null) {
      return partition.await(cursor, position);
    }
    Optional<ReadPosition> end =
        position >= partition.visible() ? partition.placeInMemory(position) : Optional.empty();
    if (end.isPresent()) {
      moveTo(end.get());
      return partition.await(cursor, position);
    }
    reader.want();
    return false;
  }

  /**
   * Returns the arrival number of the next message, or {@link #UNREADABLE}. In that case, the
   * cursor is checked again when a message becomes readable.
   */
  long readableArrival() {
    if (backlog != null && backlog.shelvedArrival != UNREADABLE) {
      return backlog.shelvedArrival;
    }
    do {
      long visible = partition.visible();
      boolean there = position < visible && before(visible);
      commit();
      if (there) {
        return walker.arrival();
      }
    } while (awaitMore());
    return UNREADABLE;
  }

  /** Returns a lower bound for the arrival number of a stored message that is not readable yet. */
  long awaitArrival() {
    return backlog == null ? partition.awaitArrival(cursor, position) : 0;
  }

  /** Releases the current page if pages use too much memory; other cursors deliver first anyway. */
  void shelveIfCrowded() {
    BacklogReader reader = backlog;
    if (reader != null && reader.shelvedArrival == UNREADABLE && reader.isCrowded()) {
      reader.shelve(walker.arrival());
    }
  }

  /** Counts the next messages in memory that pass a test, up to a limit. Moves nothing. */
  int countWhile(Predicate<Message> test, int max) {
    long visible = partition.visible();
    var ahead = new ChunkWalker(walker.chunk, walker.offset);
    int count = 0;
    for (; count < max && ahead.before(visible); ahead.offset++) {
      Message message = ahead.message();
      if (message == null || !test.test(message) || cursor.awaitsHolder(ahead.offset)) {
        break;
      }
      count++;
    }
    return count;
  }

  /** Returns the number of unread messages. */
  long count() {
    Chunk memory = chunk;
    long left = partition.visible() - position;
    return Math.max(0, memory == null ? left : partition.count() - memory.countAt(position));
  }

  /**
   * Returns when the first unread message was created, in milliseconds since 1970; 0 if unknown.
   */
  long firstCreatedMillis() {
    Message message = standsBefore(partition.visible()) ? walker.message() : null;
    if (message == null) {
      return backlog == null ? 0 : leftCreatedMillis;
    }
    return message.createdMillis();
  }

  /**
   * Delivers unread messages to a consumer; returns less than {@code max} if it may take no more.
   */
  int deliver(ConsumerState consumer, DeliverySink sink, int max) {
    long visible = partition.visible();
    long now = 0;
    int taken = 0;
    ArrivalMerge.Head head = cursor.head;
    while (taken < max && before(visible) && (head == null || walker.arrival() <= head.limit)) {
      Message message = walker.message();
      long deadline = walker.deadlineNanos();
      if (deadline != 0 && now == 0) {
        now = subscription.services().nanos();
      }
      boolean expired = deadline != 0 && now >= deadline;
      if (message == null && backlog != null) {
        cursor.passOverGap(walker.offset, ++walker.offset);
        continue;
      }
      boolean ahead = cursor.outOfTurn.isAhead(walker.offset);
      Outcome unwanted = ahead ? null : whyUnwanted(message, expired);
      if (unwanted != null && (message == null || !cursor.awaitsHolder(walker.offset))) {
        cursor.passOver(walker.offset++, unwanted);
        continue;
      }
      if (ahead
          || message == null
          || cursor.redeliveries.restore(walker.offset, message, deadline)) {
        if (cursor.taken.isDeferred(walker.offset++)) {
          continue;
        }
        break;
      }
      QoS qos = message.qos().min(consumer.qos);
      Refusal refusal =
          subscription.admission.admit(
              DeliveryAdmission.Source.BACKLOG, cursor, message, null, consumer);
      if (refusal == Refusal.KEY_BUSY) {
        cursor.pending.park(walker.offset++, message, deadline);
        continue;
      }
      if (refusal != null || !sink.accept(cursor, walker.offset, 1, qos, message)) {
        cursor.refused = refusal != Refusal.MEMORY && refusal != Refusal.KEY_LIMIT;
        break;
      }
      consumer.role.took(message.size(), qos);
      subscription.admission.delivered();
      if (qos == QoS.AT_LEAST_ONCE) {
        cursor.taken.deliveredFirst(walker.offset, message, deadline, consumer);
      } else {
        cursor.end(walker.offset, walker.offset + 1, Outcome.ACKNOWLEDGED);
      }
      walker.offset++;
      taken++;
    }
    cursor.counters.countDelivered(taken);
    commit();
    return taken;
  }

  /**
   * Advances over gaps to the next message; returns whether one before {@code end} can be read now.
   */
  private boolean before(long end) {
    while (true) {
      boolean there = standsBefore(end);
      BacklogReader reader = backlog;
      if (there || reader == null || walker.offset >= end) {
        return there;
      }
      long from = walker.offset;
      boolean goesOn = reader.goOn(walker);
      if (walker.offset > from) {
        cursor.passOverGap(from, walker.offset);
      }
      if (reader.isClosed()) {
        backlog = null;
        enter();
      }
      if (!goesOn) {
        return false;
      }
    }
  }

  /** Like {@link #before}, but stays within the current page or the chunks in memory. */
  private boolean standsBefore(long end) {
    long from = walker.offset;
    boolean there = walker.before(end);
    if (walker.offset > from && !subscription.journal().isRecovering()) {
      cursor.passOverGap(from, walker.offset);
    }
    return there;
  }

  /** Returns why the message at the walker's offset is passed over; null if it may be delivered. */
  private @Nullable Outcome whyUnwanted(@Nullable Message message, boolean expired) {
    if (expired || message == null) {
      return expired ? Outcome.EXPIRED : Outcome.MEMORY;
    }
    if (notBeforeMillis > 0) {
      if (message.createdMillis() < notBeforeMillis) {
        return Outcome.SKIPPED;
      }
      notBeforeMillis = 0;
    }
    if (walker.offset < dropBelow && walker.offset >= dropFrom && partition.droppable(message)) {
      return Outcome.CAPACITY;
    }
    return cursor.wants(walker.offset, message) ? null : Outcome.FILTERED;
  }

  /** Applies the retention and the overflow policy. */
  public void applyPolicies() {
    long floor = partition.retentionFloor();
    if (position < floor) {
      // The retention does not end a running job.
      retire(Math.min(floor, cursor.nextAwaitingHolder()));
    }
    cursor.pending.retire(floor);
    SubscriptionSettings settings = subscription.settings();
    Chunk memory = chunk;
    if (settings.holdsPublishersBack() || memory == null) {
      return;
    }
    int capacity = settings.capacity();
    long visible = partition.visible();
    if (visible - position + cursor.pending.heldCount() <= capacity
        || partition.droppable() - memory.droppableBefore() <= capacity) {
      return;
    }
    if (settings.overflow() == OverflowPolicy.DROP_OLDEST) {
      dropBelow = Math.max(dropBelow, visible - capacity);
      holdOrDrop(dropBelow, 0);
    } else {
      holdOrDrop(visible, capacity);
      dropFrom = dropBelow > position ? dropFrom : position + capacity;
      dropBelow = visible;
    }
  }

  /** Skips expired messages, so that they do not pile up while no consumer polls. */
  void passOverExpired() {
    long visible = partition.visible();
    long now = subscription.services().nanos();
    while (standsBefore(visible)) {
      boolean empty = walker.message() == null;
      long deadline = walker.deadlineNanos();
      if (!empty && (deadline == 0 || now < deadline || cursor.awaitsHolder(walker.offset))) {
        break;
      }
      cursor.passOver(walker.offset++, empty ? Outcome.MEMORY : Outcome.EXPIRED);
    }
    commit();
  }

  /** Skips the messages that the retention no longer keeps. */
  private void retire(long floor) {
    while (standsBefore(floor)) {
      Message message = walker.message();
      if (message == null || !cursor.wants(walker.offset, message)) {
        cursor.passOver(walker.offset++, message == null ? Outcome.MEMORY : Outcome.FILTERED);
      } else {
        cursor.passOver(walker.offset++, Outcome.RETENTION);
      }
    }
    if (walker.offset < floor) {
      long from = walker.offset;
      for (UnackedMessage delivered : cursor.outOfTurn.between(from, floor)) {
        retire(from, delivered.offset);
        from = delivered.offset + 1;
      }
      retire(from, floor);
      skipTo(floor);
    }
    commit();
  }

  private void retire(long from, long to) {
    if (from < to) {
      if (backlog != null) {
        cursor.counters.countDropped(DropReason.RETENTION, to - from);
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
      if (cursor.outOfTurn.isAhead(walker.offset)) {
        walker.offset++;
      } else if (message == null || !cursor.wants(walker.offset, message)) {
        cursor.passOver(walker.offset++, message == null ? Outcome.MEMORY : Outcome.FILTERED);
      } else if (!partition.droppable(message)) {
        break;
      } else if (cursor.pending.heldCount() < mostHeld) {
        cursor.pending.hold(
            new UnackedMessage(cursor, walker.offset, message, walker.deadlineNanos()));
        walker.offset++;
      } else {
        cursor.passOver(walker.offset++, Outcome.CAPACITY);
      }
    }
    commit();
  }

  /** Switches to reading from the log if the cursor is too far behind to stay in memory. */
  void leaveMemory(MemoryPressure pressure) {
    long visible = partition.visible();
    if (backlog != null) {
      return;
    }
    if (position >= visible || !standsBefore(visible)) {
      walker.toLast();
      commit();
      return;
    }
    if (partition.isBehindMemory(walker.chunk, pressure)) {
      Message message = walker.message();
      leftCreatedMillis = message == null ? 0 : message.createdMillis();
      moveTo(new ReadPosition(null, walker.offset, notBeforeMillis));
    }
  }

  /** Moves to another position. The caller must then call {@link Subscription#look}. */
  void moveTo(ReadPosition place) {
    close();
    cursor.limitChanged();
    notBeforeMillis = place.notBeforeMillis();
    dropBelow = 0;
    Chunk memory = place.chunk();
    if (memory == null) {
      backlog = new BacklogReader(this, partition, subscription.backlogs(), place.offset());
    }
    walker.jump(memory == null ? Chunk.none() : memory, place.offset());
    enter();
  }

  /**
   * Announces the current chunk to the partition, which then keeps it in memory. If the chunk has
   * already left memory, looks up the position again.
   */
  void enter() {
    commit();
    Chunk memory = chunk;
    if (memory != null && partition.isGone(memory)) {
      boolean purgedLease = cursor.nextAwaitingHolder() < partition.purged();
      ReadPosition found =
          purgedLease ? new ReadPosition(null, position, 0) : partition.resume(position);
      moveTo(new ReadPosition(found.chunk(), found.offset(), notBeforeMillis));
    }
  }

  /** Moves forward to at least this offset. */
  void skipTo(long offset) {
    if (backlog != null) {
      moveTo(new ReadPosition(null, Math.max(walker.offset, offset), 0));
      return;
    }
    while (standsBefore(offset)) {
      walker.offset = Math.min(offset, walker.chunk.end());
    }
    walker.offset = Math.max(walker.offset, offset);
    commit();
  }

  /** Releases the page read from the log, because there is no consumer to deliver to. */
  @Override
  public void rest() {
    walker.jump(Chunk.none(), walker.offset);
    commit();
  }

  @Override
  public long firstUnsettled(long offset) {
    return cursor.settled().firstUnsettled(offset);
  }

  @Override
  public boolean isMerged() {
    return cursor.head != null;
  }

  @Override
  public void look() {
    subscription.look(cursor);
  }

  @Override
  public void readEnded() {
    subscription.dispatcher.pageSettled();
  }

  @Override
  public void unreadable(long offset, BlipException reason) {
    cursor.counters.logUnreadable(offset, reason);
  }

  /** Stops reading from the log. */
  void close() {
    BacklogReader reader = backlog;
    if (reader != null) {
      backlog = null;
      reader.close();
    }
  }

  /** Makes the walker's position visible to publishers, and wakes those that wait for room. */
  private void commit() {
    Chunk memory = backlog == null ? walker.chunk : null;
    if (walker.offset == position && memory == chunk) {
      return;
    }
    chunk = memory;
    position = walker.offset;
    cursor.outOfTurn.reached(position);
    if (partition.publishersWait()) {
      subscription.lock.later(roomMade);
    }
  }
}
