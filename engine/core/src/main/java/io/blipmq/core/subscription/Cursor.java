package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Position;
import io.blipmq.api.StartPosition;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.MemoryPressure;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PartitionReader;
import io.blipmq.core.topic.ReadPosition;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

// style: where a subscription and a partition meet; its parts live in files of their own
/**
 * A subscription's place in one partition: what it has still to read, what it has taken from there,
 * and what it has settled. Guarded by the subscription's lock, but for what a {@link
 * PartitionReader} is asked by publishers.
 */
public final class Cursor extends PartitionReader {
  private static final Logger LOG = Logger.of(Cursor.class);
  private static final long RANGE_BYTES = 96;
  private static final int RANGES_COUNTED_TOGETHER = 256;

  final Subscription subscription;
  final Counters counters = new Counters();
  final UnackedMessages taken;
  private final Backlog backlog;
  private final Partition partition;

  // Of the partition, but kept here: publishers write to the memory beside it all the time.
  private final BrokerTopic topic;
  private final int partitionIndex;
  private final boolean deadLetters;

  /** Whether it knows what it has settled: for the journal, or because that is done singly. */
  private final boolean keepsSettled;

  private final int id;
  private final AtomicReference<@Nullable MemoryPressure> toEnforce = new AtomicReference<>();
  private final Runnable enforceLeft = this::enforceLeft;
  private SettledOffsets settledOffsets;
  private int countedRanges;

  /** Offsets below may have been settled before a restart or a move back, or out of turn. */
  private long recoveredEnd;

  /** It has read nothing that lies before, and why. */
  private long origin;

  private MessageStatus.Reason beforeOrigin = MessageStatus.Reason.BEFORE_START;

  /** What it has passed over; null if there was nothing. */
  private @Nullable PassedOver passedOver;

  /** From there on it has read everything, or been moved over it. */
  private volatile long start;

  /** Of dead letters, what has been settled from there on. */
  private volatile long settledTo;

  /** Whether its position is where the journal says that it should be. */
  private boolean placed = true;

  /** Whether it is on the subscription's list of those that may have something. */
  boolean ready;

  /** Whether nobody has polled it since the dispatcher's timer was set. */
  boolean ignored;

  /** Null unless its subscription delivers in the order of arrival. */
  ArrivalMerge.@Nullable Head head;

  /** Whether the last delivery ended because the consumer had no room or no credit. */
  boolean refused;

  Cursor(Subscription subscription, Partition partition, int id, ReadPosition readPosition) {
    this.subscription = subscription;
    this.partition = partition;
    this.topic = partition.topic();
    this.partitionIndex = partition.index();
    this.deadLetters = topic.hasDeadLetters();
    this.keepsSettled = subscription.durable() || isDeadLetterDesk();
    this.id = id;
    this.backlog = new Backlog(this, partition);
    this.taken = new UnackedMessages(this, subscription);
    this.settledOffsets = new SettledOffsets(readPosition.offset());
    this.start = readPosition.offset();
    this.origin = readPosition.offset();
    backlog.moveTo(readPosition);
  }

  /** Its number within the subscription, from 1. */
  public int id() {
    return id;
  }

  /** The name of the topic it reads. */
  public String topic() {
    return topic.name();
  }

  /** The topic it reads. */
  public BrokerTopic brokerTopic() {
    return topic;
  }

  /** The number of the partition it reads. */
  public int partitionIndex() {
    return partitionIndex;
  }

  public Partition partition() {
    return partition;
  }

  /** Whose place this is. */
  public Subscription subscription() {
    return subscription;
  }

  boolean reads(String topic, int index) {
    return partitionIndex == index && topic().equals(topic);
  }

  Backlog backlog() {
    return backlog;
  }

  SettledOffsets settled() {
    return settledOffsets;
  }

  /** What the journal has to be told next of what has been settled. */
  LogRecord nextRecord() {
    return settledOffsets.next(subscription.id(), topic.id(), partitionIndex);
  }

  /** All that has been settled, for a checkpoint. */
  LogRecord wholeRecord() {
    return settledOffsets.whole(subscription.id(), topic.id(), partitionIndex);
  }

  /** What a consumer is given in one go; 0 if there is nothing for it, or its sink is full. */
  int deliver(ConsumerState consumerState, DeliverySink sink, int max) {
    refused = false;
    backlog.applyPolicies();
    int count = taken.deliver(consumerState, sink, max);
    return refused || count == max
        ? count
        : count + backlog.deliver(consumerState, sink, max - count);
  }

  /** Whether a poll by some consumer may find something. */
  boolean hasMore() {
    return taken.hasMore() || (!taken.isFull() && backlog.hasMore());
  }

  /** Sees to it that it becomes ready when there is more to read; true if there is already. */
  boolean awaitMore() {
    return !taken.isFull() && backlog.awaitMore();
  }

  /** The partition knows it: what it is going to read stays. */
  void followed() {
    backlog.enter();
  }

  /** How far it lets publishers go has changed. */
  void limitChanged() {
    partition.limitChanged(subscription.settings().holdsPublishersBack());
  }

  boolean wants(long offset, Message message) {
    return (offset >= recoveredEnd || !settledOffsets.contains(offset))
        && subscription.wants(this, message);
  }

  boolean readsDeadLetters() {
    return deadLetters;
  }

  // ---- what has been settled

  void settleOffset(long offset) {
    settleOffsets(offset, offset + 1);
  }

  void settleOffsets(long from, long to) {
    if (keepsSettled) {
      settledOffsets.add(from, to);
      if (deadLetters) {
        settledTo = settledOffsets.floor();
      }
      subscription.changed(this);
      countRanges(settledOffsets.rangeCount());
    } else if (to > backlog.position() && from < recoveredEnd) {
      // Without a journal nothing else notes them, and wants() has to pass over them.
      settledOffsets.add(0, backlog.position());
      settledOffsets.add(from, to);
      countRanges(settledOffsets.rangeCount());
    }
  }

  /** Counts settled ranges as state, since a restart needs them too. A few are not worth it. */
  private void countRanges(int ranges) {
    int rounded = ranges - ranges % RANGES_COUNTED_TOGETHER;
    if (rounded != countedRanges) {
      subscription.services().budget().takeState((rounded - countedRanges) * RANGE_BYTES);
      countedRanges = rounded;
    }
  }

  /** An offset has been delivered before the backlog came to it. */
  void takenAhead(long offset) {
    recoveredEnd = Math.max(recoveredEnd, offset + 1);
  }

  /** Whether an offset may have been taken or settled before the backlog came to it. */
  boolean isOutOfTurn(long offset) {
    return offset < recoveredEnd;
  }

  /** Whether it stands for the operators who resend and discard dead letters. */
  private boolean isDeadLetterDesk() {
    return deadLetters && subscription.name().equals(DeadLetters.RESENDING);
  }

  /** Settles a part of what it has not come to yet; the rest stays. */
  void settleAhead(long from, long to) {
    recoveredEnd = Math.max(recoveredEnd, to);
    settleOffsets(from, to);
    if (settledOffsets.floor() > backlog.position()) {
      backlog.skipTo(settledOffsets.floor());
    }
    subscription.look(this);
  }

  /** Settles offsets wherever they are; returns how many were not settled before. */
  long discard(long from, long to) {
    long count = taken.discard(from, to);
    long first = Math.max(from, backlog.position());
    long end = Math.min(to, partition.visible());
    if (first < end) {
      count += settledOffsets.missing(first, end);
      AttemptStore attempts = subscription.attempts();
      if (attempts != null) {
        attempts.discard(this, first, end);
      }
      settleAhead(first, end);
    }
    return count;
  }

  void passOver(long offset, boolean expired) {
    if (expired) {
      expired(offset);
    }
    settleOffset(offset);
  }

  /** Where there are no messages: they were never journaled and have left memory, or are gone. */
  void passOverGap(long from, long to) {
    long missing = settledOffsets.missing(from, to);
    long lost = Math.min(missing, partition.countLost(from, to));
    if (lost > 0) {
      lost(from, to, lost);
    }
    if (partition.droppable() > 0 || from < partition.firstLogged()) {
      countDropped(DropReason.MEMORY, missing - lost);
      if (missing > lost) {
        passedOver(from, to, MessageStatus.Reason.MEMORY);
      }
    }
    settleOffsets(from, to);
  }

  private void lost(long from, long to, long messages) {
    counters.lost += messages;
    passedOver(from, to, MessageStatus.Reason.DAMAGE);
    countDropped(DropReason.DAMAGE, messages);
    LOG.error(
        "event=messages_lost topic={} partition={} subscription={} from={} to={}"
            + " messages={} reason=\"they could no longer be read from the journal\"",
        topic(),
        partitionIndex,
        subscription.name(),
        from,
        to - 1,
        messages);
  }

  void expired(long offset) {
    counters.expired++;
    passedOver(offset, offset + 1, MessageStatus.Reason.EXPIRED);
    tell(DropReason.EXPIRED, 1);
  }

  void dropped(DropReason reason, long offset) {
    countDropped(reason, 1);
    passedOver(offset, offset + 1, PassedOver.of(reason));
    settleOffset(offset);
  }

  /** Remembers why offsets from one (inclusive) to another (exclusive) were not delivered. */
  void passedOver(long from, long to, MessageStatus.Reason reason) {
    PassedOver all = passedOver;
    if (all == null) {
      all = new PassedOver();
      passedOver = all;
      subscription.services().budget().take(PassedOver.BYTES);
    }
    all.add(from, to, reason);
  }

  /** Why a settled offset was not acknowledged; null if it was. */
  MessageStatus.@Nullable Reason whyPassedOver(long offset) {
    PassedOver all = passedOver;
    MessageStatus.Reason reason = all == null ? null : all.reason(offset);
    if (reason != null) {
      return reason;
    }
    if (offset < origin) {
      return beforeOrigin;
    }
    return offset < recoveredEnd || (all != null && !all.isSureOf(offset))
        ? MessageStatus.Reason.FORGOTTEN
        : null;
  }

  /** Whether it is done with an offset that is not among what was taken. */
  boolean isSettled(long offset) {
    return subscription.durable() ? settledOffsets.contains(offset) : offset < backlog.position();
  }

  void countDropped(DropReason reason, long messages) {
    counters.dropped += messages;
    tell(reason, messages);
  }

  private void tell(DropReason reason, long messages) {
    subscription.services().tally().dropped(reason, messages);
    topic.tally().dropped(reason, messages);
  }

  /** Goes on elsewhere. */
  void seek(StartPosition position) {
    switch (position) {
      case StartPosition.LastCommitted ignored -> takeBack();
      case StartPosition.Latest ignored -> reset(partition.place(Long.MAX_VALUE));
      case StartPosition.Earliest ignored -> goBack(0, 0);
      case StartPosition.Offset to -> {
        if (to.offset() >= partition.firstKept() || !subscription.services().journaled()) {
          reset(partition.place(to.offset()));
        } else {
          goBack(to.offset(), 0);
        }
      }
      case StartPosition.Time to -> {
        ReadPosition readPosition = partition.placeAt(to.time().toEpochMilli());
        if (readPosition.offset() > partition.firstKept()) {
          reset(readPosition);
        } else {
          goBack(0, readPosition.notBeforeMillis());
        }
      }
    }
  }

  /** What a move to an offset would do. */
  SeekPreview preview(long offset) {
    long kept = partition.firstKept();
    long end = partition.visible();
    long at = Math.min(Math.max(offset, partition.purged()), end);
    if (at >= kept || !subscription.services().journaled()) {
      long least = Math.max(at, subscription.services().journaled() ? at : kept);
      return preview(least, least, end);
    }
    long unsettled =
        subscription.durable() ? settledOffsets.firstUnsettled(at) : backlog.position();
    return preview(Math.max(at, Math.min(kept, unsettled)), kept, end);
  }

  /**
   * The same.
   *
   * @param all from there on everything comes, before it only what has not been settled
   */
  private SeekPreview preview(long to, long all, long end) {
    if (keepsSettled) {
      long again = end - all - settledOffsets.missing(all, end);
      return new SeekPreview(to, again, settledOffsets.missing(0, to));
    }
    long committed = committed();
    return new SeekPreview(to, Math.max(0, committed - to), Math.max(0, to - committed));
  }

  /**
   * Goes on at an offset, or behind it. Of what lies before the topic's history, only what has not
   * been settled here is there for sure; the rest stays settled.
   */
  private void goBack(long offset, long notBeforeMillis) {
    long kept = partition.firstKept();
    SettledOffsets before = settledOffsets;
    long unsettled = subscription.durable() ? before.firstUnsettled(offset) : backlog.position();
    ReadPosition readPosition = partition.resume(Math.max(offset, Math.min(kept, unsettled)));
    reset(new ReadPosition(readPosition.chunk(), readPosition.offset(), notBeforeMillis));
    if (readPosition.offset() < kept && subscription.durable()) {
      settledOffsets.keep(before, kept);
      recoveredEnd = kept;
    }
  }

  private void reset(ReadPosition readPosition) {
    partition.noteRead(this);
    long before = start;
    start = Long.MAX_VALUE;
    forget();
    settledOffsets = new SettledOffsets(readPosition.offset());
    backlog.moveTo(readPosition);
    origin = readPosition.offset();
    beforeOrigin = MessageStatus.Reason.SKIPPED;
    settledTo = readPosition.offset();
    start = Math.min(before, readPosition.offset());
    if (subscription.durable()) {
      subscription.changed(this);
    }
    subscription.look(this);
  }

  /** Everything that has been delivered and not settled is to be delivered again. */
  void takeBack() {
    taken.takeBack();
    subscription.look(this);
  }

  /** Forgets everything that has been taken and not settled, and gives its memory back. */
  void forget() {
    taken.clear();
    if (passedOver != null) {
      passedOver = null;
      subscription.services().budget().release(PassedOver.BYTES);
    }
    backlog.close();
    countRanges(0);
    recoveredEnd = 0;
  }

  /** Lets go of what was read from the log and not delivered. */
  void rest() {
    backlog.rest();
  }

  /** Takes over what the journal says was settled, when {@link #recovered} follows. */
  void recover(LogRecord.Settle record) {
    start = placed ? record.floor() : Math.min(start, record.floor());
    recoveredEnd = settledOffsets.recover(record);
    countRanges(settledOffsets.rangeCount());
    beforeOrigin = MessageStatus.Reason.FORGOTTEN;
    settledTo = settledOffsets.floor();
    partition.skipTo(recoveredEnd);
    placed = false;
  }

  /** Goes where the journal says so far, so that what was settled can leave memory. */
  private void follow() {
    if (!placed && (backlog.position() != settledOffsets.floor() || backlog.chunk() == null)) {
      backlog.moveTo(partition.resume(settledOffsets.floor()));
    }
  }

  /**
   * The journal has been read. Looks for its place even if it seems to be there: a checkpoint may
   * have moved the partition on since, and what lies between is in the log, and no gap.
   */
  void recovered() {
    if (!placed) {
      placed = true;
      backlog.moveTo(partition.resume(settledOffsets.floor()));
    }
    if (partition.purged() > 0) {
      passOverPurged();
    }
  }

  /** What a consumer has in flight of it can still be settled. */
  private void passOverPurged() {
    settleAllBefore(partition.purged(), false);
  }

  /** Settles everything before an offset, but no more than there is. */
  void commit(long offset) {
    subscription.answered();
    settleAllBefore(Math.min(offset, partition.visible()), true);
  }

  private void settleAllBefore(long offset, boolean inFlight) {
    taken.settleBefore(offset, inFlight);
    if (offset > backlog.position()) {
      backlog.skipTo(offset);
    }
    settleOffsets(0, offset);
    subscription.look(this);
  }

  // ---- numbers

  /** Everything before this offset is settled. */
  long committed() {
    return keepsSettled
        ? settledOffsets.floor()
        : Math.min(backlog.position(), taken.firstOffset());
  }

  Position standing(long nowMillis) {
    long oldest = oldestUnsettledMillis();
    return new Position(
        topic(),
        partitionIndex,
        committed(),
        backlog.position(),
        partition.visible(),
        lag(),
        Duration.ofMillis(
            oldest == 0 ? 0 : subscription.services().clock().ageMillis(oldest, nowMillis)));
  }

  /** Messages that are not settled, those in flight included. */
  long lag() {
    return backlog.position() < recoveredEnd
        ? unsettledBefore(Long.MAX_VALUE)
        : backlog.count() + taken.count();
  }

  /** The lag up to an offset, without what is unconfirmed or was settled ahead before a restart. */
  long unsettledBefore(long end) {
    long from = backlog.position();
    long to = Math.max(from, Math.min(end, partition.visible()));
    long unread = to - from;
    if (from < recoveredEnd && from < to) {
      unread = settledOffsets.missingOfTail(from, to) - taken.aheadBefore(to);
    }
    return taken.count() + Math.min(unread, backlog.count());
  }

  /** When the oldest unsettled message was created, in milliseconds since 1970; 0 if none is. */
  long oldestUnsettledMillis() {
    long oldest = taken.oldestCreatedMillis();
    long first = backlog.firstCreatedMillis();
    return oldest == 0 || (first != 0 && first < oldest) ? first : oldest;
  }

  // ---- timers and dead letters, by any thread without a lock

  void backoffOver(UnackedMessage unackedMessage) {
    subscription.lock.run(() -> taken.backoffOver(unackedMessage));
  }

  void deadLetterStored(UnackedMessage unackedMessage) {
    subscription.lock.run(() -> taken.deadLetterStored(unackedMessage));
  }

  void deadLetterRefused(UnackedMessage unackedMessage) {
    subscription.lock.run(() -> taken.deadLetterRefused(unackedMessage));
  }

  // ---- the partition's calls, by any thread without a lock

  @Override
  protected void wake() {
    subscription.wake(this);
  }

  @Override
  protected void arrived() {
    if (head != null) {
      head.arrived();
    }
  }

  @Override
  protected void purged() {
    subscription.lock.run(this::passOverPurged);
  }

  @Override
  protected void topicDeleted() {
    subscription.topicDeleted(this);
  }

  @Override
  protected @Nullable Chunk chunk() {
    return backlog.chunk();
  }

  @Override
  protected boolean isCaughtUp() {
    return subscription.lock.call(() -> lag() == 0);
  }

  @Override
  protected long position() {
    return backlog.position();
  }

  @Override
  protected long start() {
    return deadLetters && !subscription.named() ? Long.MAX_VALUE : start;
  }

  @Override
  protected long readTo() {
    return deadLetters && subscription.durable() ? settledTo : position();
  }

  @Override
  protected boolean needs(long first, long last) {
    if (!subscription.durable()) {
      return position() <= last;
    }
    return (!isDeadLetterDesk() || subscription.hasConsumers())
        && !subscription.lock.call(() -> settledOffsets.contains(first, last + 1));
  }

  @Override
  protected void enforce(MemoryPressure memoryPressure) {
    if (memoryPressure == MemoryPressure.OUT) {
      subscription.lock.run(() -> applyPolicies(memoryPressure));
    } else if (toEnforce.getAndSet(memoryPressure) == null) {
      subscription.lock.leave(enforceLeft);
    }
  }

  private void enforceLeft() {
    MemoryPressure memoryPressure = toEnforce.getAndSet(null);
    if (memoryPressure != null) {
      applyPolicies(memoryPressure);
    }
  }

  private void applyPolicies(MemoryPressure memoryPressure) {
    boolean recovering = subscription.isRecovering();
    if (recovering) {
      follow();
    } else {
      backlog.passOverExpired();
      backlog.applyPolicies();
    }
    backlog.leaveMemory(memoryPressure);
    if (!recovering) {
      subscription.look(this);
    }
  }

  @Override
  protected long publisherLimit() {
    SubscriptionSettings subscriptionSettings = subscription.settings();
    return subscriptionSettings.holdsPublishersBack()
        ? subscriptionSettings.capacity()
        : Long.MAX_VALUE;
  }

  @Override
  protected boolean publishersWait() {
    return subscription.settings().overflow() == OverflowPolicy.BLOCK;
  }

  /** What a cursor has done since the broker started. Guarded by the subscription's lock. */
  static final class Counters {
    long delivered;
    long acknowledged;
    long redelivered;
    long expired;
    long dropped;
    long lost;
    long deadLettered;

    void add(Counters other) {
      delivered += other.delivered;
      acknowledged += other.acknowledged;
      redelivered += other.redelivered;
      expired += other.expired;
      dropped += other.dropped;
      lost += other.lost;
      deadLettered += other.deadLettered;
    }
  }
}
