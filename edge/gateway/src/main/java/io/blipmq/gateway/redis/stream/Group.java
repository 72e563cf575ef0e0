package io.blipmq.gateway.redis.stream;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Cursor;
import io.blipmq.core.subscription.DeliverySink;
import io.blipmq.core.subscription.MessageStatus;
import io.blipmq.core.subscription.Subscription;
import io.blipmq.core.topic.Partition;
import io.blipmq.gateway.redis.command.Keyspace;
import io.blipmq.gateway.redis.stream.PendingEntries.Consumer;
import io.blipmq.gateway.redis.stream.PendingEntries.Pending;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

// style: one lock over one state; the pending entries live in a file of their own
/**
 * A group of the engine, as Redis clients see it. Any thread; one lock guards all of it.
 *
 * <p>Pending entries belong to a name, not to a connection. So one consumer of the engine has all
 * of them in flight, and {@link PendingEntries} says whose they are. An entry that the engine takes
 * back, as at its ack deadline, leaves that list and is delivered again. The engine's consumer is
 * attached by the first read, and detached when the group has been idle for a minute.
 */
final class Group {
  /** What a group takes of the memory limit beside its subscription, in bytes. */
  private static final int BYTES = 512;

  private static final long IDLE_MILLIS = Duration.ofMinutes(1).toMillis();
  private static final long CONSUMER_EXPIRY_MILLIS = Duration.ofDays(1).toMillis();

  /** Why a read has found nothing. */
  enum Stall {
    /** There is nothing to deliver. */
    NONE,
    /** The next entry is on its way from the journal. */
    JOURNAL,
    /** The group holds its share of the memory limit. */
    MEMORY,
    /** The engine has yet to notice the next entry, or keeps it back behind others of its key. */
    OTHER
  }

  /**
   * How entries change hands.
   *
   * @param idleMillis how long ago the new delivery counts as made
   * @param deliveries the new count; negative to keep it
   * @param counts whether a count that is kept rises by one
   */
  record Claim(
      String consumer, long minIdleMillis, long idleMillis, long deliveries, boolean counts) {}

  /** What XAUTOCLAIM has done, and where the next call begins. */
  record Claimed(List<Entry> entries, List<StreamId> deleted, StreamId next) {}

  private record Delivery(Entry entry, int attempt, boolean inFlight) {}

  private final Keyspace keys;
  private final Broker broker;
  private final EntryReader reader;
  private final Partition partition;
  private final Subscription subscription;
  private final PendingEntries pending;
  private final Waiters waiters = new Waiters();
  private final Sink sink = new Sink();
  private final long startNanos;
  private @Nullable ConsumerState attached;
  private int cursorId;
  private long credit;
  private long readMillis;
  private long tidiedMillis;
  private boolean closed;

  /** Null until it has delivered something or was moved. */
  private volatile @Nullable StreamId lastDelivered;

  /** Offsets below may have been delivered before the broker started. */
  private volatile long inheritedEnd;

  Group(Keyspace keys, EntryReader reader, Subscription subscription) {
    this.keys = keys;
    this.broker = keys.broker();
    this.reader = reader;
    this.partition = reader.partition();
    this.subscription = subscription;
    this.pending = new PendingEntries(broker.budget());
    this.startNanos = broker.environment().nanos().getAsLong();
    this.inheritedEnd = reader.end();
    broker.budget().takeState(BYTES);
  }

  Subscription subscription() {
    return subscription;
  }

  /** The offset behind the last entry of its stream. */
  long end() {
    return reader.end();
  }

  /** Only the first is woken when there is something to read. */
  Waiters waiters() {
    return waiters;
  }

  /** The monotonic clock of its entries and consumers. */
  long nowMillis() {
    return (broker.environment().nanos().getAsLong() - startNanos) / 1_000_000;
  }

  /** Looks at its consumers and pending entries, under its lock. */
  synchronized <T> T inspect(Function<PendingEntries, T> look) {
    update();
    return look.apply(pending);
  }

  /** Drops the entries that the engine has taken back. */
  private void update() {
    if (attached != null) {
      attached.showRevoked(sink);
    }
  }

  private Consumer consumer(String name) {
    if (closed) {
      throw new BlipException.SubscriptionNotFound("group " + subscription.name() + " has ended");
    }
    update();
    return pending.consumer(name, nowMillis());
  }

  // ---- reading

  /** Takes entries that no consumer has. */
  synchronized List<Entry> read(String name, long count, boolean noAck, ReplyBudget budget) {
    Consumer consumer = consumer(name);
    ConsumerState engine = attach();
    readMillis = consumer.seenMillis;
    List<Entry> entries = new ArrayList<>();
    boolean again = true;
    while (again && entries.size() < count && !budget.isFull()) {
      again = false;
      for (Delivery delivery : poll(engine, count - entries.size(), budget)) {
        boolean shown = keep(engine, delivery, noAck ? null : consumer);
        again |= !shown;
        if (shown) {
          entries.add(delivery.entry());
        }
      }
    }
    if (!entries.isEmpty()) {
      StreamId last = entries.getLast().id();
      StreamId before = lastDelivered;
      lastDelivered = before == null || last.isAfter(before) ? last : before;
      consumer.activeMillis = noAck ? consumer.activeMillis : readMillis;
    }
    if (entries.size() == count || budget.isFull()) {
      // The engine signals again only after a poll that has come to the end.
      waiters.wakeFirst();
    }
    return entries;
  }

  private List<Delivery> poll(ConsumerState engine, long count, ReplyBudget budget) {
    if (credit < Integer.MAX_VALUE) {
      engine.addCredit(Integer.MAX_VALUE, 0);
      credit += Integer.MAX_VALUE;
    }
    List<Delivery> taken = new ArrayList<>();
    sink.taken = taken;
    sink.budget = budget;
    credit -= engine.poll(sink, Math.clamp(count, 1, Integer.MAX_VALUE));
    sink.taken = null;
    return taken;
  }

  /** Makes a delivery pending for an owner, or settles it; returns whether clients may see it. */
  private boolean keep(ConsumerState engine, Delivery delivery, @Nullable Consumer owner) {
    Entry entry = delivery.entry();
    long offset = entry.offset();
    if (Objects.requireNonNull(entry.message()).referenceOrNull() != null) {
      engine.reject(cursorId, offset, offset, "it holds an object, and Redis clients need bytes");
      return false;
    }
    boolean shown = reader.deleted().around(offset) == null;
    if (delivery.inFlight() && shown && owner != null) {
      Pending added = new Pending(entry.id(), owner, entry.message());
      added.deliveredMillis = readMillis;
      added.deliveries = delivery.attempt();
      pending.add(added);
    } else if (delivery.inFlight()) {
      engine.accept(cursorId, offset, offset);
    }
    return shown;
  }

  private ConsumerState attach() {
    ConsumerState engine = attached;
    if (engine == null) {
      var options =
          SubscribeOptions.group(subscription.name()).withFilter(subscription.identity().filter());
      engine = broker.subscribe(subscription.pattern(), options, waiters::wakeFirst);
      engine.peer(() -> "Redis clients");
      if (subscription.ownSettings().ackDeadline().isEmpty()) {
        engine.extendUpTo(keys.ackDeadline());
      }
      attached = engine;
      credit = 0;
    }
    return engine;
  }

  /** Why entries before an offset were not delivered by the last read. */
  Stall stall(long end) {
    long position = subscription.position(partition);
    if (position < 0 || position >= end || subscription.isPaused()) {
      return Stall.NONE;
    }
    if (!broker.budget().isWithinShare(subscription.heldBytes())) {
      return Stall.MEMORY;
    }
    return partition.isInMemory(position) || !broker.journaled() ? Stall.OTHER : Stall.JOURNAL;
  }

  /** Delivers a consumer's own pending entries again, from behind an ID. */
  synchronized List<Entry> history(String name, StreamId after, long count, ReplyBudget budget) {
    List<Entry> entries = new ArrayList<>();
    Consumer consumer = consumer(name);
    for (Pending one : consumer.pending.tailMap(after, false).values()) {
      if (entries.size() == count || budget.isFull()) {
        break;
      }
      Entry entry = new Entry(one.id, isGone(one) ? null : one.message);
      if (entry.message() != null) {
        one.deliveries++;
        one.deliveredMillis = consumer.seenMillis;
        restartDeadline(one);
      }
      budget.add(entry.memoryBytes());
      entries.add(entry);
    }
    return entries;
  }

  private boolean isGone(Pending entry) {
    return entry.message == null || entry.id.sequence() < partition.purged();
  }

  /** Returns false if it is too late. */
  private boolean restartDeadline(Pending entry) {
    long offset = entry.id.sequence();
    return attached != null && attached.restart(cursorId, offset, offset) == 0;
  }

  // ---- settling

  /** Whether an entry that is not pending was delivered, or may have been, and is not settled. */
  boolean awaitsLateAck(StreamId id) {
    long offset = id.sequence();
    if (offset < 0 || offset >= reader.end()) {
      return false;
    }
    return switch (subscription.status(partition, offset, null).orElse(null)) {
      case MessageStatus.InFlight ignored -> true;
      case MessageStatus.Waiting ignored -> true;
      case MessageStatus.BehindKey ignored -> true;
      case MessageStatus.Ready ready -> ready.attempts() > 0 || offset < inheritedEnd;
      case MessageStatus.Unread ignored -> offset < inheritedEnd;
      case null, default -> false;
    };
  }

  /** Those of the IDs that are not pending. */
  synchronized List<StreamId> notPending(List<StreamId> ids) {
    update();
    List<StreamId> others = new ArrayList<>(ids);
    others.removeIf(pending.all()::containsKey);
    return others;
  }

  /** Acknowledges pending entries, and others that were found to await it; returns how many. */
  synchronized long acknowledge(List<StreamId> ids, List<StreamId> late) {
    long count = 0;
    for (StreamId id : ids) {
      Pending entry = pending.all().get(id);
      if (entry != null) {
        settle(entry);
        count++;
      }
    }
    for (StreamId id : late) {
      count += subscription.discard(partition, id.sequence(), id.sequence() + 1);
    }
    return count;
  }

  private void settle(Pending entry) {
    long offset = entry.id.sequence();
    pending.remove(entry);
    if (entry.message != null
        && (attached == null || attached.accept(cursorId, offset, offset) > 0)) {
      subscription.discard(partition, offset, offset + 1);
    }
  }

  /** XDEL is about to settle an offset. If it is pending it stays so, without its message. */
  synchronized void deleted(long offset) {
    update();
    Pending entry = pending.at(offset);
    if (entry != null) {
      entry.message = null;
    }
  }

  // ---- claiming

  synchronized List<Entry> claim(Claim claim, List<StreamId> ids, ReplyBudget budget) {
    Consumer consumer = consumer(claim.consumer());
    List<Entry> entries = new ArrayList<>();
    for (StreamId id : ids) {
      Pending entry = pending.all().get(id);
      if (entry != null && isGone(entry)) {
        settle(entry);
      } else if (entry != null && !budget.isFull() && transfer(entry, consumer, claim)) {
        entries.add(claimed(entry, claim, budget));
      }
    }
    return entries;
  }

  /** Claims up to so many entries from an ID on, and looks at ten times as many at the most. */
  synchronized Claimed claimFrom(Claim claim, StreamId start, long count, ReplyBudget budget) {
    Consumer consumer = consumer(claim.consumer());
    List<Entry> entries = new ArrayList<>();
    List<StreamId> deleted = new ArrayList<>();
    StreamId next = pending.all().ceilingKey(start);
    for (long looks = 10 * count; next != null && looks > 0; looks--) {
      if (entries.size() + deleted.size() == count || budget.isFull()) {
        break;
      }
      Pending entry = Objects.requireNonNull(pending.all().get(next));
      if (isGone(entry)) {
        settle(entry);
        deleted.add(entry.id);
      } else if (transfer(entry, consumer, claim)) {
        entries.add(claimed(entry, claim, budget));
      }
      next = pending.all().higherKey(next);
    }
    return new Claimed(entries, deleted, next == null ? StreamId.MIN : next);
  }

  private static Entry claimed(Pending entry, Claim claim, ReplyBudget budget) {
    Entry claimed = new Entry(entry.id, claim.counts() ? entry.message : null);
    budget.add(claimed.memoryBytes());
    return claimed;
  }

  private boolean transfer(Pending entry, Consumer consumer, Claim claim) {
    long now = consumer.seenMillis;
    if (now - entry.deliveredMillis < claim.minIdleMillis() || !restartDeadline(entry)) {
      return false;
    }
    pending.transfer(entry, consumer);
    entry.deliveredMillis = now - claim.idleMillis();
    entry.deliveries =
        claim.deliveries() >= 0 ? claim.deliveries() : entry.deliveries + (claim.counts() ? 1 : 0);
    consumer.activeMillis = now;
    return true;
  }

  // ---- consumers and position

  /** Returns false if it exists. */
  synchronized boolean createConsumer(String name) {
    if (pending.findConsumer(name) != null) {
      return false;
    }
    consumer(name);
    return true;
  }

  /** Removes a consumer, whose entries are delivered again; returns how many it had. */
  synchronized int deleteConsumer(String name) {
    update();
    Consumer consumer = pending.findConsumer(name);
    if (consumer == null) {
      return 0;
    }
    List<StreamId> ids = List.copyOf(consumer.pending.keySet());
    pending.remove(consumer);
    for (StreamId id : ids) {
      if (attached != null) {
        attached.retry(cursorId, id.sequence(), id.sequence(), 0, "its consumer was deleted");
      }
    }
    return ids.size();
  }

  synchronized void seek(long offset) {
    subscription.seek(new StartPosition.Offset(offset));
    update();
    pending.removeEntries();
  }

  /** It has been created or moved, and has delivered nothing since. */
  void startsAfter(StreamId id) {
    lastDelivered = id;
    inheritedEnd = 0;
  }

  /** May read from the journal. */
  StreamId lastDelivered() {
    StreamId known = lastDelivered;
    return known != null ? known : reader.lastIdBefore(subscription.position(partition));
  }

  /** Entries that are still to be delivered, or to be delivered again. */
  long lag() {
    long position = Math.max(0, subscription.position(partition));
    long end = Math.max(position, reader.end());
    long settledAhead = end - position - subscription.unsettled(partition, position, end);
    return Math.max(0, subscription.lag() - subscription.inFlight() - settledAhead);
  }

  // ---- upkeep

  /** Lets go of what the engine has taken back and, once a minute, of what nobody uses. */
  synchronized void sweep() {
    update();
    long now = nowMillis();
    if (now - tidiedMillis < IDLE_MILLIS) {
      return;
    }
    tidiedMillis = now;
    long deadline = keys.ackDeadline().toMillis();
    pending.all().values().stream()
        .filter(entry -> entry.message == null && now - entry.deliveredMillis > deadline)
        .toList()
        .forEach(pending::remove);
    pending.consumers().stream()
        .filter(one -> one.pending.isEmpty() && now - one.seenMillis > CONSUMER_EXPIRY_MILLIS)
        .toList()
        .forEach(pending::remove);
    if (now - readMillis >= IDLE_MILLIS && pending.all().isEmpty() && waiters.isEmpty()) {
      detach();
    }
  }

  /** Gives back its entries and its memory. Idempotent. */
  synchronized void close() {
    if (!closed) {
      closed = true;
      detach();
      List.copyOf(pending.consumers()).forEach(pending::remove);
      broker.budget().takeState(-BYTES);
      waiters.wakeAll();
    }
  }

  private void detach() {
    if (attached != null) {
      broker.unsubscribe(attached);
      attached = null;
    }
  }

  /** Called by the engine, under the group's lock and its own. */
  private final class Sink implements DeliverySink {
    @Nullable List<Delivery> taken;
    ReplyBudget budget = new ReplyBudget(0);

    @Override
    public boolean accept(Cursor cursor, long offset, int attempt, QoS qos, Message message) {
      if (taken == null || budget.isFull()) {
        return false;
      }
      cursorId = cursor.id();
      budget.add(message.memoryBytes());
      var entry = new Entry(reader.id(offset, message), message);
      return taken.add(new Delivery(entry, attempt, qos == QoS.AT_LEAST_ONCE));
    }

    @Override
    public void revoked(Cursor cursor, long offset) {
      Pending entry = pending.at(offset);
      if (entry != null && entry.message != null) {
        pending.remove(entry);
      }
    }
  }
}
