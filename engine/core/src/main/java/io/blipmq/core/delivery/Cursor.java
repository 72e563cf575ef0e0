package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Position;
import io.blipmq.api.WhenFull;
import io.blipmq.core.delivery.attempt.AttemptTable;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.delivery.outcome.SettledOffsets;
import io.blipmq.core.delivery.outcome.SettlementLedger;
import io.blipmq.core.delivery.outcome.SettlementRecorder;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.port.SparseNumbers;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PartitionReader;
import io.blipmq.core.topic.ReadPosition;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A subscription's position in one partition: its unread, unsettled and settled messages. Guarded
 * by the subscription's lock, except for the {@link PartitionReader} methods that publishers call.
 *
 * <p>A group has a cursor on every topic that its pattern matches, and most of them are idle. So a
 * cursor can sleep as little more than its position, without its {@link CursorParts}. A method that
 * needs a part wakes the cursor, which is charged and never refused. A loop over all cursors uses
 * {@link #visit}, so that they are not all awake at once.
 */
// style: an idle cursor must be a single small object, so its sleep cannot be a class of its own
public final class Cursor extends PartitionReader
    implements DeliverySource, SettlementRecorder.Source {
  private static final VarHandle TO_ENFORCE = toEnforceHandle();
  private static final byte NOTHING_TO_ENFORCE = -1;
  private static final byte[] NOT_PACKED = {};

  /** {@link Subscription#CURSOR_BYTES} includes this many packed bytes. */
  private static final int USUAL_PACKED_BYTES = 20;

  final Subscription subscription;
  final Partition partition;

  /** Null while the cursor sleeps; {@code packed} and {@code kept} stand in for the parts then. */
  private @Nullable CursorParts parts;

  private byte[] packed = NOT_PACKED;
  private CursorParts.@Nullable Kept kept;

  private boolean settledAhead;

  /** Whether the cursor has ended, and so is not charged any more. */
  private boolean forgotten;

  /** The chunk to be read next; null if it has to be read from the log. */
  volatile @Nullable Chunk chunk;

  /** The offset to be read next. */
  volatile long position;

  /** Null unless the cursor reads only some names of a pattern topic. Any thread may read it. */
  volatile @Nullable NameFilter names;

  /** Null until an attempt or a delivery is stored. */
  @Nullable AttemptTable attempts;

  // Copied from the partition, because publishers keep writing to the cache lines around its
  // fields.
  private final BrokerTopic topic;
  private final int partitionIndex;
  private final boolean deadLetters;

  /**
   * Whether settled offsets are tracked: for the journal, or for discarding dead letters singly.
   */
  final boolean keepsSettled;

  private final int id;

  /**
   * The pressure under which the lock's holder is to maintain the cursor: 1 for high, 0 for none.
   */
  @SuppressWarnings("UnusedVariable") // used through TO_ENFORCE
  private volatile byte toEnforce = NOTHING_TO_ENFORCE;

  /** The cursor has read or skipped every offset from this one up to its position. */
  volatile long start;

  /** For a dead-letter topic, the offset below which everything is settled. */
  volatile long settledTo;

  /** Whether the cursor is in the dispatcher's queue of cursors that may have messages. */
  boolean ready;

  /** Whether no consumer has polled the cursor since the dispatcher's timer was set. */
  boolean ignored;

  /** The cursor's place in the merge; null unless the subscription delivers in arrival order. */
  ArrivalMerge.@Nullable CursorHead head;

  /** Whether the last delivery ended because the consumer had no room or no credit. */
  boolean refused;

  /** Whether {@link AwakeCursors#isFull} has stopped the cursor since it was last maintained. */
  boolean starved;

  /** Whether the cursor stands in for a tail, and ends once it has caught up. */
  boolean temporary;

  /** Whether a tail or a row has taken over. */
  boolean returned;

  Cursor(Subscription subscription, Partition partition, int id, ReadPosition readPosition) {
    this.subscription = subscription;
    this.partition = partition;
    this.topic = partition.topic();
    this.partitionIndex = partition.index();
    this.deadLetters = topic.hasDeadLetters();
    this.keepsSettled = subscription.durable() || isDeadLetterDesk();
    this.id = id;
    this.start = readPosition.offset();

    setParts(new CursorParts(this, readPosition.offset()));
    backlog().moveTo(readPosition);
  }

  private static VarHandle toEnforceHandle() {
    try {
      return MethodHandles.lookup().findVarHandle(Cursor.class, "toEnforce", byte.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  /** Returns the cursor's number within the subscription, starting at 1. */
  @Override
  public int id() {
    return id;
  }

  @Override
  public String topic() {
    return topic.name();
  }

  @Override
  public String topicOf(Message message) {
    return topic.nameOf(message);
  }

  @Override
  public BrokerTopic brokerTopic() {
    return topic;
  }

  @Override
  public int partitionIndex() {
    return partitionIndex;
  }

  public Partition partition() {
    return partition;
  }

  public Subscription subscription() {
    return subscription;
  }

  /** Returns whether the message that a sink is being offered has been read before. */
  static boolean wasRead(DeliverySource source, long offset) {
    return source instanceof Cursor cursor && offset < cursor.position;
  }

  boolean reads(String topic, int index) {
    return partitionIndex == index && topic().equals(topic);
  }

  SettledOffsets settled() {
    return ledger().offsets();
  }

  /**
   * Delivers up to {@code max} messages; returns 0 if there are none for the consumer, or its sink
   * is full.
   */
  int deliver(ConsumerState consumerState, DeliverySink sink, int max) {
    subscription.cursors.awake.trim();
    CursorParts awake = parts();
    awake.polled = true;
    refused = false;
    awake.backlog.applyPolicies();
    int count = awake.pending.deliver(consumerState, sink, max);
    if (refused || count == max) {
      return count;
    }
    try {
      return count + awake.backlog.deliver(consumerState, sink, max - count);
    } finally {
      awake.taken.pollEnded();
    }
  }

  /** Returns whether a poll may find a message for some consumer. */
  boolean hasMore() {
    return pending().hasMore() || (!pending().isFull() && backlog().hasMore());
  }

  /** Arranges to become ready when there is more to read; returns true if there already is. */
  boolean awaitMore() {
    return !pending().isFull() && backlog().awaitMore();
  }

  /** Called once the partition has registered this cursor, and so keeps its chunks in memory. */
  void followed() {
    backlog().enter();
  }

  /** Tells the partition that the limit which this cursor sets for publishers has changed. */
  void limitChanged() {
    partition.limitChanged(subscription.settings().holdsPublishersBack());
  }

  /**
   * Returns why an unread message is skipped, apart from its TTL; null if it is wanted. An offset
   * that is already settled keeps its outcome.
   */
  @Nullable Outcome whyUnwanted(long offset, Message message) {
    if (partition.services().reads().deleted().contains(partition, offset)) {
      return Outcome.DISCARDED;
    }
    SubscriberState subscriber = subscription.subscriber;
    if (subscriber != null && subscriber.hasFinished(this, offset, message)) {
      return Outcome.FILTERED;
    }
    return offset < parts().recoveredEnd && settled().contains(offset)
        ? Outcome.FILTERED
        : DropRules.ofMessage(this, offset, message, storedAttempts(offset) != null);
  }

  /** Returns whether a message has one of the names that the cursor reads. */
  public boolean readsNameOf(long offset, Message message) {
    NameFilter filter = names;
    return filter == null || filter.test(offset, message);
  }

  /** Returns the first unread offset that may have such a name; beyond the end if none has. */
  long nextOwn() {
    NameFilter filter = names;
    return filter == null ? position : filter.matches.next(position);
  }

  /** Returns whether no visible message is left to read. */
  boolean isAtEnd() {
    long visible = partition.visible();
    return nextOwn() >= visible;
  }

  /** Returns an upper bound for the cursor's own messages in a range. The end is exclusive. */
  long countOwn(long from, long to) {
    NameFilter filter = names;
    return filter == null ? to - from : filter.matches.count(from, to);
  }

  /** Settles unread messages of names that the cursor does not read; see {@link NameFilter}. */
  void passOverOthers(long from, long to) {
    if (keepsSettled) {
      ledger().add(from, to);
    }
  }

  /** See {@link AttemptTable#generation}. */
  int generation(long offset) {
    return attempts == null ? 0 : attempts.generation(offset);
  }

  boolean readsDeadLetters() {
    return deadLetters;
  }

  /** Whether publishers wait or fail while this cursor is too far behind. */
  boolean holdsPublishersBack() {
    return subscription.settings().holdsPublishersBack()
        || topic.options().whenFull() != WhenFull.EVICT_OLDEST;
  }

  /** Returns the table of attempts. The subscription must store attempts. */
  AttemptTable requireAttempts() {
    if (attempts == null) {
      attempts =
          new AttemptTable(
              Objects.requireNonNull(subscription.attempts()),
              topic.id(),
              partitionIndex,
              () -> subscription.journal().changed(this));
    }
    return attempts;
  }

  @Nullable Attempts storedAttempts(long offset) {
    return attempts == null ? null : attempts.get(offset);
  }

  /** Has a temporary cursor checked before the lock is released. */
  void mayBeIdle() {
    if (temporary) {
      Objects.requireNonNull(subscription.tails).mayBeIdle(this);
    }
  }

  // ---- sleeping and waking

  boolean isAwake() {
    return parts != null;
  }

  /** Returns whether the cursor sleeps, and has nothing to read. */
  boolean isAsleepAtEnd() {
    return parts == null && position >= partition.visible();
  }

  /** Returns whether some unread offsets were settled when the cursor last fell asleep. */
  boolean isSettledAhead() {
    return settledAhead;
  }

  CursorParts.@Nullable Kept kept() {
    return kept;
  }

  /** Returns the parts, after waking the cursor if it sleeps. */
  CursorParts parts() {
    CursorParts awake = parts;
    return awake == null ? unpack() : awake;
  }

  private CursorParts unpack() {
    assert subscription.lock.isHeld();
    var awake = new CursorParts(this, new SparseNumbers.Reader(packed), kept);
    charge(-sleepingBytes());
    packed = NOT_PACKED;
    kept = null;
    setParts(awake);
    return awake;
  }

  private void setParts(CursorParts awake) {
    parts = awake;
    if (forgotten) {
      awake.ledger.outcomes().release();
    } else {
      subscription.cursors.awake.add(this, awake);
      charge(CursorParts.BYTES);
    }
  }

  /** Gives up the parts, unless they hold a message. The caller must not be using any of them. */
  void sleep() {
    CursorParts awake = parts;
    if (awake == null || !awake.canPack()) {
      return;
    }
    var numbers = new SparseNumbers();
    kept = awake.pack(numbers);
    packed = numbers.toBytes();
    settledAhead = position < awake.recoveredEnd;
    parts = null;
    if (!forgotten) {
      subscription.cursors.awake.remove(awake);
      charge(sleepingBytes() - CursorParts.BYTES);
    }
  }

  /** Releases the memory of the parts for good. A last checkpoint may still read them. */
  private void stopCharging() {
    CursorParts awake = parts();
    awake.ledger.outcomes().release();
    if (!forgotten) {
      subscription.cursors.awake.remove(awake);
      charge(-CursorParts.BYTES);
      forgotten = true;
    }
  }

  /** Returns what the sleeping cursor takes beyond {@link Subscription#CURSOR_BYTES}. */
  private int sleepingBytes() {
    return Math.max(0, packed.length - USUAL_PACKED_BYTES) + (kept == null ? 0 : kept.bytes());
  }

  private void charge(int bytes) {
    if (!forgotten) {
      subscription.services().budget().take(bytes);
    }
  }

  /** Runs an action; if that wakes the cursor, it sleeps again. */
  void visit(Consumer<Cursor> action) {
    boolean slept = parts == null;
    action.accept(this);
    if (slept) {
      sleep();
    }
  }

  /** Like {@link #visit}, with a result. */
  <T extends @Nullable Object> T inspect(Function<Cursor, T> question) {
    boolean slept = parts == null;
    T answer = question.apply(this);
    if (slept) {
      sleep();
    }
    return answer;
  }

  // ---- the parts

  public Backlog backlog() {
    return parts().backlog;
  }

  CursorCounters counters() {
    return parts().counters;
  }

  UnackedMessages taken() {
    return parts().taken;
  }

  SettlementLedger ledger() {
    return parts().ledger;
  }

  PendingMessages pending() {
    return parts().pending;
  }

  Redeliveries redeliveries() {
    return parts().redeliveries;
  }

  OutOfTurnMessages outOfTurn() {
    return parts().outOfTurn;
  }

  Dispositions dispositions() {
    return parts().dispositions;
  }

  CursorRecovery recovery() {
    return parts().recovery;
  }

  // ---- what has been settled

  /**
   * Settles a range of offsets, and records how they ended. An offset that is already settled keeps
   * its outcome, unless a delivery ends: a worker can finish a message that was purged.
   *
   * @param to exclusive
   */
  void end(long from, long to, Outcome outcome) {
    SubscriberState subscriber = outcome == Outcome.ACKNOWLEDGED ? null : subscription.subscriber;
    if (subscriber != null) {
      subscriber.gaps.ended(this, from, to, outcome);
    }
    if (outcome.endsDelivery() || (!keepsSettled && to <= position)) {
      ledger().outcomes().set(from, to, outcome);
    } else if (outcome != Outcome.FILTERED || subscription.named()) {
      ledger().noteUnsettled(from, to, outcome);
    }
    markSettled(from, to);
  }

  void markSettled(long from, long to) {
    if (attempts != null) {
      attempts.settled(from, to);
    }
    if (subscription.named()) {
      partition.settled(from, to);
    }
    if (keepsSettled) {
      ledger().add(from, to);
      if (deadLetters) {
        settledTo = settled().floor();
      }
      subscription.journal().settled(this, from);
    } else if (to > position && from < parts().recoveredEnd) {
      // Without a journal, only these ranges tell whyUnwanted() to skip the offsets.
      settled().add(0, position);
      ledger().add(from, to);
    }
  }

  /** Notes that an offset was delivered ahead of the cursor's position. */
  void takenAhead(long offset) {
    parts().recoveredEnd = Math.max(parts().recoveredEnd, offset + 1);
  }

  /** Whether this cursor belongs to the broker's group that tracks pending dead letters. */
  boolean isDeadLetterDesk() {
    return deadLetters && subscription.name().equals(DeadLetters.RESENDING);
  }

  /** Settles a range of unread offsets; the unread offsets before the range stay unsettled. */
  void settleAhead(long from, long to, Outcome outcome) {
    parts().recoveredEnd = Math.max(parts().recoveredEnd, to);
    end(from, to, outcome);
    if (settled().floor() > position) {
      backlog().skipTo(settled().floor());
    }
    subscription.checkReady(this);
  }

  /** Settles an unread message without delivering it, and counts it if it is dropped. */
  void passOver(long offset, Outcome outcome) {
    if (outOfTurn().isAhead(offset)) {
      // It has been delivered, so it ends like any other delivery.
      return;
    }
    counters().countPassedOver(outcome);
    if (outcome == Outcome.FILTERED && subscription.named() && !settled().contains(offset)) {
      subscription.filter.countIfRejected(outcome, backlog().message(offset));
    }
    end(offset, offset + 1, outcome);
  }

  /**
   * Skips offsets without messages: they were never journaled and have left memory, or are lost.
   */
  void passOverGap(long from, long to) {
    NameFilter filter = names;
    if (filter != null && filter.isHoleOfOthers(from, to)) {
      passOverOthers(from, to);
      return;
    }
    long overflowEnd = isPassive() ? from : Math.clamp(partition.overflowEnd(), from, to);
    if (overflowEnd > from) {
      passOverGap(from, overflowEnd, DropReason.CAPACITY, Outcome.CAPACITY);
    }
    if (overflowEnd < to) {
      passOverGap(overflowEnd, to, DropReason.MEMORY, Outcome.MEMORY);
    }
  }

  private void passOverGap(long from, long to, DropReason reason, Outcome outcome) {
    long missing = Math.min(settled().missing(from, to), countOwn(from, to));
    long lost = Math.min(missing, partition.countLost(from, to));
    if (lost > 0) {
      counters().lost(from, to, lost);
    }
    if (partition.droppable() > 0 || from < partition.firstLogged()) {
      counters().countDropped(reason, missing - lost);
    }
    end(from, to, lost > 0 ? Outcome.DAMAGE : outcome);
  }

  /** Returns why a settled offset was not acknowledged; null if it was. */
  @Nullable Outcome whyPassedOver(long offset) {
    Outcome outcome = ledger().outcomes().get(offset);
    return outcome == Outcome.ACKNOWLEDGED ? null : outcome;
  }

  /**
   * Returns whether an offset is settled, given that it is not among the unacknowledged messages.
   */
  boolean isSettled(long offset) {
    return settled().contains(offset) || (!subscription.durable() && offset < position);
  }

  /** Returns the offset from which the settled ranges tell whether an offset is settled. */
  long trackedFrom() {
    return keepsSettled ? settled().floor() : position;
  }

  /**
   * Returns whether it reads no more. Other threads may still call it, and those calls must do
   * nothing: its chunk and its reader of the log may be gone.
   */
  boolean hasEnded() {
    return forgotten;
  }

  /** Forgets all unsettled messages, and releases their memory. */
  void forget() {
    visit(ignored -> {
      forgetUnsettled();
      stopCharging();
    });
  }

  void forgetUnsettled() {
    recovery().moved();
    taken().clear();
    backlog().close();
    ledger().releaseRanges();
    parts().recoveredEnd = 0;
  }

  @Override
  public LogRecord nextRecord() {
    return inspect(subscription.journal()::nextRecord);
  }

  @Override
  public void recordRefused() {
    visit(cursor -> ledger().recordRefused());
  }

  // ---- statistics

  /** Returns the number of unread messages. */
  long unread() {
    Chunk memory = chunk;
    long left = partition.visible() - position;
    long all = Math.max(0, memory == null ? left : partition.count() - memory.countAt(position));
    NameFilter filter = names;
    return filter == null ? all : Math.min(all, filter.matches.count(position));
  }

  /** Returns the offset below which everything is settled. */
  long committed() {
    return keepsSettled ? settled().floor() : Math.min(position, taken().firstOffset());
  }

  Position standing(long nowMillis) {
    BacklogPosition.skipRejected(this);
    long oldest = oldestUnsettledMillis();
    return new Position(
        topic(),
        partitionIndex,
        committed(),
        position,
        partition.visible(),
        lag(),
        Duration.ofMillis(
            oldest == 0 ? 0 : subscription.services().clock().ageMillis(oldest, nowMillis)));
  }

  /** Returns how many messages are not settled, including those in flight. */
  public long lag() {
    BacklogPosition.skipRejected(this);
    if (!isAwake()) {
      return isSettledAhead() ? unsettledBefore(Long.MAX_VALUE) : unread();
    }
    return position < parts().recoveredEnd
        ? unsettledBefore(Long.MAX_VALUE)
        : unread() + taken().count();
  }

  /** Returns the lag before an offset, without unconfirmed messages and those settled ahead. */
  long unsettledBefore(long end) {
    return isAsleepAtEnd() ? 0 : inspect(cursor -> countUnsettled(end));
  }

  private long countUnsettled(long end) {
    long from = position;
    long to = Math.max(from, Math.min(end, partition.visible()));
    long unread = to - from;
    if (from < parts().recoveredEnd && from < to) {
      unread = settled().missingOfTail(from, to) - outOfTurn().aheadBefore(to);
    }
    return taken().count() + Math.min(unread, unread());
  }

  /** When the oldest unsettled message became visible, in milliseconds since 1970; 0 if none is. */
  long oldestUnsettledMillis() {
    long oldest = taken().oldestVisibleMillis();
    long first = backlog().firstVisibleMillis();
    return oldest == 0 || (first != 0 && first < oldest) ? first : oldest;
  }

  // ---- called by the partition: any thread, without a lock

  @Override
  protected @Nullable Chunk chunk() {
    return chunk;
  }

  @Override
  protected void wake() {
    ArrivalMerge.CursorHead merged = head;
    // A poll would wake all sleeping cursors at once, and a bookmark needs every place up to date.
    if (merged != null
        && isAwake()
        && subscription.named()
        && subscription.dispatcher.leaveToPoll(merged)) {
      return;
    }

    subscription.lock.run(() -> {
      if (isAsleepAtEnd()) {
        // The partition may also wake its readers when others leave.
        visit(subscription::checkReady);
      } else {
        subscription.checkReady(this);
      }
    });
  }

  @Override
  protected void arrived() {
    ArrivalMerge.CursorHead merged = head;
    if (merged != null) {
      merged.arrived();
    }
  }

  @Override
  protected void purged() {
    subscription.lock.run(() -> {
      if (!hasEnded()) {
        BacklogPosition.skipRejected(this);
        new RangeSettlement(this).passOverPurged();
      }
    });
  }

  @Override
  protected void renewDeadlines(Predicate<Message> which) {
    subscription.lock.run(() -> new CursorUpkeep(this).renewDeadlines(which));
  }

  @Override
  protected void recordDeferred() {
    subscription.journal().recordDeferred(this);
  }

  /** Returns whether it has ended only because its topic rests or is light. */
  public boolean topicContinues() {
    return returned || brokerTopic().continues();
  }

  @Override
  protected void topicDeleted() {
    subscription.topicDeleted(this);
  }

  @Override
  protected boolean isCaughtUp() {
    // The lag of the broker's own group is no backlog: the read marks decide whether pending dead
    // letters keep their topic. Without a journal, the marks include a failed resend's reads.
    boolean onlyTracks = isDeadLetterDesk() && subscription.durable();
    return subscription.lock.call(() -> (onlyTracks && !subscription.hasConsumers()) || lag() == 0);
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  protected long start() {
    return names != null || (deadLetters && !subscription.named()) ? Long.MAX_VALUE : start;
  }

  @Override
  protected long readTo() {
    return deadLetters && subscription.durable() ? settledTo : position();
  }

  @Override
  public boolean isPassive() {
    return subscription.identity().passive();
  }

  @Override
  public boolean needs(long first, long last) {
    if (!subscription.durable()) {
      return !isPassive() && position() <= last;
    }
    return (!isDeadLetterDesk() || subscription.hasConsumers())
        && !subscription.lock.call(() -> inspect(cursor -> settled().contains(first, last + 1)));
  }

  @Override
  protected void enforce(MemoryPressure memoryPressure) {
    if (memoryPressure == MemoryPressure.OUT) {
      subscription.lock.run(() -> new CursorUpkeep(this).run(memoryPressure));
      return;
    }
    byte wanted = (byte) (memoryPressure == MemoryPressure.HIGH ? 1 : 0);
    if ((byte) TO_ENFORCE.getAndSet(this, wanted) == NOTHING_TO_ENFORCE) {
      subscription.lock.leave(this::enforceLeft);
    }
  }

  private void enforceLeft() {
    boolean high = (byte) TO_ENFORCE.getAndSet(this, NOTHING_TO_ENFORCE) == 1;
    new CursorUpkeep(this).run(high ? MemoryPressure.HIGH : MemoryPressure.NONE);
  }

  @Override
  protected int capacity() {
    SubscriptionSettings settings = subscription.settings();
    return settings.holdsPublishersBack() ? Integer.MAX_VALUE : settings.capacity();
  }

  @Override
  protected boolean dropsNew() {
    return subscription.settings().overflow() == OverflowPolicy.DROP_NEW;
  }

  @Override
  protected long publisherLimit() {
    SubscriptionSettings subscriptionSettings = subscription.settings();
    // A reader of some names must not hold back the publishers of the others.
    return subscriptionSettings.holdsPublishersBack() && names == null
        ? subscriptionSettings.capacity()
        : Long.MAX_VALUE;
  }

  @Override
  protected boolean publishersWait() {
    return subscription.settings().overflow() == OverflowPolicy.BLOCK;
  }
}
