package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.MemoryPressure;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The part of a partition that a cursor has still to read, and the rules for when it has become too
 * much: retention, TTL, overflow, memory. Guarded by the subscription's lock; {@code chunk} and
 * {@code position} are written under it and read by publishers.
 *
 * <p>The walk goes along the partition's chunks in memory, or, with a {@link BacklogReader}, along
 * pages that are read from the log.
 */
final class Backlog {
  /** In place of an arrival number: no message can be read now. */
  static final long UNREADABLE = -1;

  private final Cursor cursor;
  private final Subscription subscription;
  private final Partition partition;
  private final ChunkWalker walker = new ChunkWalker(Chunk.none(), 0);
  private final Runnable roomMade;
  private @Nullable BacklogReader backlog;
  private volatile @Nullable Chunk chunk;
  private volatile long position;

  /** What may be dropped and lies from here (inclusive) to there (exclusive) is passed over. */
  private long dropFrom;

  private long dropBelow;

  /** Messages created before are passed over, up to the first one that was not. */
  private long notBeforeMillis;

  /** When the first one was created as it left memory. */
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
  long position() {
    return position;
  }

  /** Whether there is something to be read now. */
  boolean hasMore() {
    long visible = partition.visible();
    if (position >= visible) {
      return false;
    }
    boolean more = backlog == null || before(visible);
    commit();
    return more;
  }

  /** Sees to it that the cursor becomes ready when there is more; true if there is already. */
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
   * The arrival number of the next message. If that is {@link #UNREADABLE}, the cursor is looked at
   * again when there is one.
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

  /** A lower bound for the arrival of a message that cannot be read yet, if there is one. */
  long awaitArrival() {
    return backlog == null ? partition.awaitArrival(cursor, position) : 0;
  }

  /** Other cursors go first: gives up the page that it stands in, if pages take too much memory. */
  void shelveIfCrowded() {
    BacklogReader reader = backlog;
    if (reader != null && reader.shelvedArrival == UNREADABLE && reader.isCrowded()) {
      reader.shelve(walker.arrival());
    }
  }

  /** How many messages. */
  long count() {
    Chunk memory = chunk;
    long left = partition.visible() - position;
    return Math.max(0, memory == null ? left : partition.count() - memory.countAt(position));
  }

  /** When the first one was created, in milliseconds since 1970; 0 if that is not known. */
  long firstCreatedMillis() {
    Message message = standsBefore(partition.visible()) ? walker.message() : null;
    if (message == null) {
      return backlog == null ? 0 : leftCreatedMillis;
    }
    return message.createdMillis();
  }

  /** Gives a consumer what it may have; less than {@code max} if there is no more for it. */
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
      boolean ahead = cursor.taken.isAhead(walker.offset);
      if (!ahead && (message == null || expired || !wants(message))) {
        cursor.passOver(walker.offset++, expired);
        continue;
      }
      if (ahead || message == null || cursor.taken.restore(walker.offset, message, deadline)) {
        walker.offset++;
        break;
      }
      QoS qos = message.qos().min(consumer.qos);
      String key = subscription.laneKey(message);
      if (key != null && !cursor.taken.passes(key, consumer)) {
        if (cursor.taken.isFull()) {
          break;
        }
        cursor.taken.park(new UnackedMessage(cursor, walker.offset++, message, deadline), key);
        continue;
      }
      if (qos == QoS.AT_LEAST_ONCE && cursor.taken.isFull()) {
        break;
      }
      if (!consumer.mayTake(message.size())
          || !sink.accept(cursor, walker.offset, 1, qos, message)) {
        cursor.refused = true;
        break;
      }
      consumer.took(message.size(), qos);
      if (qos == QoS.AT_LEAST_ONCE) {
        cursor.taken.markInFlight(
            new UnackedMessage(cursor, walker.offset, message, deadline), consumer);
      } else {
        cursor.settleOffset(walker.offset);
      }
      walker.offset++;
      taken++;
    }
    if (taken > 0) {
      cursor.counters.delivered += taken;
      cursor.brokerTopic().tally().delivered(taken);
    }
    commit();
    return taken;
  }

  /** Whether there is a message before that offset to be read now; goes over gaps to it. */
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

  /** The same for what is in memory, a page or chunks. */
  private boolean standsBefore(long end) {
    long from = walker.offset;
    boolean there = walker.before(end);
    if (walker.offset > from && !subscription.isRecovering()) {
      cursor.passOverGap(from, walker.offset);
    }
    return there;
  }

  /** Whether the message where the walk is may be delivered. */
  private boolean wants(Message message) {
    if (notBeforeMillis > 0) {
      if (message.createdMillis() < notBeforeMillis) {
        return false;
      }
      notBeforeMillis = 0;
    }
    if (walker.offset < dropBelow && walker.offset >= dropFrom && partition.droppable(message)) {
      cursor.countDropped(DropReason.CAPACITY, 1);
      cursor.passedOver(walker.offset, walker.offset + 1, MessageStatus.Reason.CAPACITY);
      return false;
    }
    return cursor.wants(walker.offset, message);
  }

  /** Applies the retention and the overflow policy. */
  void applyPolicies() {
    long floor = partition.retentionFloor();
    if (position < floor) {
      retire(floor);
    }
    SubscriptionSettings settings = subscription.settings();
    Chunk memory = chunk;
    if (settings.holdsPublishersBack() || memory == null) {
      return;
    }
    int capacity = settings.capacity();
    long visible = partition.visible();
    if (visible - position + cursor.taken.heldCount() <= capacity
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

  /** So that what nobody will ever get does not pile up while no consumer polls. */
  void passOverExpired() {
    long visible = partition.visible();
    long now = subscription.services().nanos();
    while (standsBefore(visible)) {
      boolean empty = walker.message() == null;
      long deadline = walker.deadlineNanos();
      if (!empty && (deadline == 0 || now < deadline)) {
        break;
      }
      cursor.passOver(walker.offset++, !empty);
    }
    commit();
  }

  /** Passes over what the retention does not keep. */
  private void retire(long floor) {
    while (standsBefore(floor)) {
      Message message = walker.message();
      if (message == null || !cursor.wants(walker.offset, message)) {
        cursor.settleOffset(walker.offset++);
      } else {
        cursor.dropped(DropReason.RETENTION, walker.offset++);
      }
    }
    if (walker.offset < floor) {
      if (backlog != null) {
        cursor.countDropped(DropReason.RETENTION, floor - walker.offset);
        cursor.passedOver(walker.offset, floor, MessageStatus.Reason.RETENTION);
      }
      cursor.settleOffsets(walker.offset, floor);
      skipTo(floor);
    }
    commit();
  }

  /**
   * Passes over what lies before an offset, but for what is held, up to the first message that must
   * not be dropped. That one waits here, in memory or in the log, and those behind it with it.
   */
  private void holdOrDrop(long target, int mostHeld) {
    while (standsBefore(target)) {
      Message message = walker.message();
      if (cursor.taken.isAhead(walker.offset)) {
        walker.offset++;
      } else if (message == null || !cursor.wants(walker.offset, message)) {
        cursor.settleOffset(walker.offset++);
      } else if (!partition.droppable(message)) {
        break;
      } else if (cursor.taken.heldCount() < mostHeld) {
        cursor.taken.hold(
            new UnackedMessage(cursor, walker.offset, message, walker.deadlineNanos()));
        walker.offset++;
      } else {
        cursor.dropped(DropReason.CAPACITY, walker.offset++);
      }
    }
    commit();
  }

  /** Goes over to the log if it is too far behind for memory. */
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

  /** Goes on elsewhere; whoever moves it ends with {@link Subscription#look}. */
  void moveTo(ReadPosition place) {
    close();
    cursor.limitChanged();
    notBeforeMillis = place.notBeforeMillis();
    dropBelow = 0;
    Chunk memory = place.chunk();
    if (memory == null) {
      backlog = new BacklogReader(cursor, place.offset());
    }
    walker.jump(memory == null ? Chunk.none() : memory, place.offset());
    enter();
  }

  /** Shows its chunk, so that it stays in memory; looks for its place again if it is gone. */
  void enter() {
    commit();
    Chunk memory = chunk;
    if (memory != null && partition.isGone(memory)) {
      ReadPosition found = partition.resume(position);
      moveTo(new ReadPosition(found.chunk(), found.offset(), notBeforeMillis));
    }
  }

  /** Goes on at that offset at the least, which lies ahead. */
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

  /** Lets go of a page that nobody is there to be given. */
  void rest() {
    walker.jump(Chunk.none(), walker.offset);
    commit();
  }

  /** Reads nothing more from the log. */
  void close() {
    BacklogReader reader = backlog;
    if (reader != null) {
      backlog = null;
      reader.close();
    }
  }

  /** Shows publishers how far this has come; wakes those that wait for it. */
  private void commit() {
    Chunk memory = backlog == null ? walker.chunk : null;
    if (walker.offset == position && memory == chunk) {
      return;
    }
    chunk = memory;
    position = walker.offset;
    cursor.taken.reached(position);
    if (partition.publishersWait()) {
      subscription.lock.later(roomMade);
    }
  }
}
