package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.PartitionStats;
import io.blipmq.api.QoS;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.port.ReadRequest;
import io.blipmq.core.port.SettledRanges;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

// style: the one way in for writers, readers and the log; its parts live in files of their own
/**
 * One sequence of messages: the log that publishers append to and followers read.
 *
 * <p><b>Writers</b> come in by the {@link PartitionAppender}, hold the lock for as long as it takes
 * to store references, and make messages readable by moving {@code visible} beyond them. The {@link
 * Backpressure} says whether they may, and {@link PartitionMemory} what of it stays in memory; both
 * have the same lock.
 *
 * <p><b>Readers</b> take no lock: they read {@code visible}, then slots below it, see {@link
 * Chunk}.
 *
 * <p><b>Locks.</b> A subscription may call in here while it holds its own lock; the partition never
 * calls a follower or a listener while it holds this one.
 *
 * <p><b>A purge</b> sets a floor below which no reader gets an offset. One record holds the floors
 * of all partitions, so a crash cannot leave half a purge. Moving the groups or emptying the slots
 * would not last: a restart would read the messages back from the journal.
 */
public final class Partition {
  private static final VarHandle VISIBLE = visibleHandle();

  private final BrokerTopic topic;
  private final int index;
  private final EngineServices services;
  private final ReentrantLock lock = new ReentrantLock();
  private final WaitingReaders waitingReaders = new WaitingReaders();
  private final ChunkChain chain;
  private final List<PartitionReader> readers = new ArrayList<>(1);
  private final History history;
  private final Backpressure backpressure;
  private final PartitionMemory memory;
  private final HistoryEviction eviction;
  private final PartitionRecovery recovery;
  private final PartitionAppender appender;

  /** Offsets that the log had and cannot read any more; null where there are none. */
  private volatile @Nullable SettledRanges lost;

  /** Null while no follower merges this partition with others. */
  private @Nullable OrderedReaders orderedReaders;

  /** Null unless it stamps its messages. Set under the lock. */
  private volatile @Nullable Stamps stamps;

  /** Nobody gets anything that lies before. */
  private volatile long purged;

  private boolean deleted;

  /** Whether its topic is going by itself, and takes no more messages. */
  private boolean closed;

  private volatile long visible;
  private volatile boolean followed;

  private static VarHandle visibleHandle() {
    try {
      return MethodHandles.lookup().findVarHandle(Partition.class, "visible", long.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  Partition(BrokerTopic topic, int index, EngineServices services) {
    this.topic = topic;
    this.index = index;
    this.services = services;
    this.chain = new ChunkChain(topic.firstOffset());
    this.visible = topic.firstOffset();
    this.history =
        new History(
            chain.tail(), topic.retention(), topic.retentionConfigured(), services.journaled());
    this.backpressure = new Backpressure(topic, chain, history, readers);
    this.memory = new PartitionMemory(chain, history, readers, services);
    this.eviction = new HistoryEviction(this, history, readers);
    this.recovery = new PartitionRecovery(this, chain, history, memory);
    this.appender = new PartitionAppender(this, services, lock, chain, history, backpressure);
  }

  public BrokerTopic topic() {
    return topic;
  }

  public int index() {
    return index;
  }

  /** The offset behind the last message that can be read. */
  public long visible() {
    return visible;
  }

  /** Messages appended since the broker started, those that can't be read yet included. */
  public long count() {
    return chain.count();
  }

  /** Messages published since the broker started, refused ones too. */
  long published() {
    return chain.published();
  }

  /** Messages appended that an overflow policy may drop. */
  public long droppable() {
    return chain.droppable();
  }

  /** Whether an overflow policy may drop the message. */
  public boolean droppable(Message message) {
    return !(services.journaled() && message.qos() == QoS.AT_LEAST_ONCE);
  }

  /**
   * The offset below which nobody may be given a message any more, because somebody configured a
   * retention; 0 where only the broker's default applies.
   */
  public long retentionFloor() {
    return history.exact() ? firstKept() : 0;
  }

  /** The oldest offset that a new subscription can start at, by the retention as it is now. */
  public long firstKept() {
    lock.lock();
    try {
      history.trim(visible, chain.bytes(), topic);
      return history.firstKept();
    } finally {
      lock.unlock();
    }
  }

  public HistoryEviction eviction() {
    return eviction;
  }

  public PartitionRecovery recovery() {
    return recovery;
  }

  /** Runs an action under the lock. It allocates, so paths that messages take do not use it. */
  <T> T locked(Supplier<T> action) {
    lock.lock();
    try {
      return action.get();
    } finally {
      lock.unlock();
    }
  }

  void runLocked(Runnable action) {
    lock.lock();
    try {
      action.run();
    } finally {
      lock.unlock();
    }
  }

  /** Whether its topic has been deleted. Requires the lock. */
  boolean isRemoved() {
    return deleted;
  }

  // ---- publishing

  PartitionAppender appender() {
    return appender;
  }

  EngineServices services() {
    return services;
  }

  /** Whether its topic is gone, or going. Under the lock. */
  boolean isDeleted() {
    return deleted || closed;
  }

  /**
   * Lets readers see what lies below; appenders do so under the lock. That is free before they look
   * for readers that wait, see {@link #appended}: the fence between the two is the lock's.
   */
  void show(long end) {
    VISIBLE.setRelease(this, end);
  }

  /** The offset below which readers or the log know of what was appended. Under the lock. */
  long told() {
    return Math.max(visible, recovery.checkpointed());
  }

  /** Something can be read that could not be before. */
  void appended() {
    waitingReaders.wakeAll();
    if (chain.rolled()) {
      tend(services.budget().pressure());
    }
  }

  /** Whether publishers wait for room. */
  public boolean publishersWait() {
    return appender.publishersWait();
  }

  /** The publishers that there is no room for, if there are any. */
  public Optional<HeldPublishers> heldPublishers() {
    return appender.held();
  }

  /** A follower that publishers may wait for has moved on. */
  public void roomMade() {
    appender.roomMade();
  }

  // ---- stamps

  @Nullable Stamps stamps() {
    return stamps;
  }

  /** The offset from which on messages are stamped; {@link Long#MAX_VALUE} if none are. */
  public long stampedFrom() {
    Stamps clock = stamps;
    return clock == null ? Long.MAX_VALUE : clock.from();
  }

  /**
   * The latest stamp in milliseconds since 1970, or 0. Its message may be gone, not visible yet, or
   * refused by the log.
   */
  public long lastStampMillis() {
    Stamps clock = stamps;
    return clock == null ? 0 : clock.lastMillis();
  }

  /** Stamps messages from now on, and tells the log; false if its topic has gone by itself. */
  boolean startStamping() {
    return unlessClosed(() -> {
      if (!deleted) {
        stampNextMessage().begin(chain.next());
      }
    });
  }

  /** Stamps messages from the next one on, which tells the log. */
  Stamps stampNextMessage() {
    return locked(() -> {
      Stamps clock = stamps == null ? new Stamps(this) : stamps;
      stamps = clock;
      return clock;
    });
  }

  // ---- followers

  /** Whether there is one. Takes no lock. */
  boolean isFollowed() {
    return followed;
  }

  /** Adds a follower, which shows the chunk of its {@link ReadPosition} already. */
  public void follow(PartitionReader reader, boolean limits) {
    runLocked(() -> {
      readers.add(reader);
      followed = true;
      backpressure.changed(limits);
    });
  }

  /** How far a follower lets publishers go has changed, other than by its reading on. */
  public void limitChanged(boolean limits) {
    lock.lock();
    try {
      backpressure.changed(limits);
    } finally {
      lock.unlock();
    }
  }

  /** Removes a follower; publishers that waited for it go on. */
  public void unfollow(PartitionReader reader) {
    boolean sweep;
    lock.lock();
    try {
      backpressure.leaves(reader);
      eviction.marks().add(reader);
      readers.remove(reader);
      if (orderedReaders != null && !orderedReaders.remove(reader)) {
        orderedReaders = null;
      }
      followed = !readers.isEmpty();
      sweep = waitingReaders.left(reader, readers.size());
    } finally {
      lock.unlock();
    }
    if (sweep) {
      waitingReaders.wakeAll();
    }
    roomMade();
  }

  /** The place of an offset: the nearest that is still there for everybody, or the end. */
  public ReadPosition place(long offset) {
    return locked(
        () -> place(services.journaled() ? Math.max(offset, history.firstKept()) : offset, 0));
  }

  /** The place of an offset from which on a follower had still to read. */
  public ReadPosition resume(long offset) {
    lock.lock();
    try {
      return place(offset, 0);
    } finally {
      lock.unlock();
    }
  }

  private ReadPosition place(long offset, long notBeforeMillis) {
    long at = Math.min(Math.max(offset, purged), visible);
    Chunk chunk = history.inMemory(at, readers);
    if (chunk == null) {
      chunk = history.following(at);
      if (services.journaled() && at < chunk.base) {
        return new ReadPosition(null, at, notBeforeMillis);
      }
    }
    return new ReadPosition(chunk, Math.max(at, chunk.base), notBeforeMillis);
  }

  /** The place of an offset that a follower has come to in the log, if it is in memory. */
  public Optional<ReadPosition> placeInMemory(long offset) {
    lock.lock();
    try {
      Chunk chunk = history.inMemory(offset, List.of());
      return Optional.ofNullable(chunk)
          .map(there -> new ReadPosition(there, Math.max(offset, there.base), 0));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Whether a chunk had left memory before its reader was seen there. A place is handed out without
   * being kept: who enters memory shows its chunk, then asks, and looks for its place again if the
   * chunk is gone. If not, it stays for as long as it is shown.
   */
  public boolean isGone(Chunk chunk) {
    lock.lock();
    try {
      return chunk.isUnlinked();
    } finally {
      lock.unlock();
    }
  }

  /** The place of the first kept message created at or after that time. */
  public ReadPosition placeAt(long createdMillis) {
    return locked(() -> {
      history.trim(visible, chain.bytes(), topic);
      long at = history.offsetAt(createdMillis, visible);
      return place(at, createdMillis);
    });
  }

  /** Wakes the follower at the next append; true if there is something to read already. */
  public boolean await(PartitionReader reader, long position) {
    waitingReaders.add(reader);
    return visible > position;
  }

  /** From now on publications are numbered by the {@link ArrivalClock}, for this follower. */
  public void order(PartitionReader reader) {
    runLocked(() -> {
      if (orderedReaders == null) {
        orderedReaders = new OrderedReaders();
      }
      orderedReaders.add(reader);
    });
  }

  /**
   * For an ordered follower that found nothing visible at its position: a lower bound for the
   * arrival of what is stored there. If nothing is, returns {@link ArrivalClock#NONE}, and tells
   * the follower when something has {@link PartitionReader#arrived}.
   */
  public long awaitArrival(PartitionReader reader, long position) {
    lock.lock();
    try {
      if (chain.next() > position) {
        return visible > position ? 0 : appender.pendingArrival();
      }
      if (orderedReaders != null) {
        orderedReaders.await(reader);
      }
      return ArrivalClock.NONE;
    } finally {
      lock.unlock();
    }
  }

  /** Numbers a publication that is being stored; 0 if nobody needs that. Under the lock. */
  long arrive() {
    OrderedReaders readers = orderedReaders;
    if (readers == null) {
      return 0;
    }
    readers.arrived();
    return services.arrivals().next();
  }

  /** Applies retention and overflow policies, and gives back memory that nobody needs. */
  void tend(MemoryPressure pressure) {
    List<PartitionReader> all;
    lock.lock();
    try {
      chain.tended();
      history.trim(visible, chain.bytes(), topic);
      memory.leave(pressure, visible);
      eviction.countDroppedDeadLetters();
      all = List.copyOf(readers);
    } finally {
      lock.unlock();
    }
    for (PartitionReader reader : all) {
      reader.enforce(pressure);
    }
    lock.lock();
    try {
      memory.release();
      if (!deleted) {
        memory.unlink();
      }
    } finally {
      lock.unlock();
    }
    roomMade();
  }

  /** Returns about how old its oldest message is; zero if it has none. */
  public Duration oldestAge() {
    return locked(() -> {
      long created = history.firstCreatedMillis(visible);
      return Duration.ofMillis(created == 0 ? 0 : topic.ageMillis(created, services.millis()));
    });
  }

  /** The first offset that a group or a late subscriber can still get. */
  public long first() {
    return locked(() -> {
      long first = history.firstKept();
      for (PartitionReader reader : readers) {
        first = Math.min(first, reader.position());
      }
      return Math.min(first, visible);
    });
  }

  /** About how many bytes lie between two offsets; of what only groups need still, nothing. */
  public long bytes(long from, long to) {
    return locked(() -> {
      long before = Math.max(history.bytesBefore(from), history.bytesBeforeKept());
      return Math.max(0, history.bytesBefore(to) - before);
    });
  }

  /** The first offset that a purge has left; 0 if there was none. */
  public long purged() {
    return purged;
  }

  /**
   * Lets go of all messages before an offset, but of no more than can be read: nobody gets them any
   * more. Under the broker's registry lock, so that nobody comes in between.
   */
  void purge(long before) {
    List<PartitionReader> all;
    lock.lock();
    try {
      forget(Math.min(before, visible));
      all = List.copyOf(readers);
    } finally {
      lock.unlock();
    }
    all.forEach(PartitionReader::purged);
    tend(MemoryPressure.NONE);
  }

  private void forget(long before) {
    if (before > purged) {
      purged = before;
      history.purge(before);
      eviction.marks().add(0, before);
    }
  }

  /** Whether a follower that stands in a chunk is so far behind that it should use the log. */
  public boolean isBehindMemory(Chunk chunk, MemoryPressure pressure) {
    return memory.isBehind(chunk, pressure);
  }

  // ---- the log

  /** Returns who may still ask the log for messages between two offsets, both included. */
  public LogNeeds.Need need(long first, long last) {
    return eviction.need(first, last);
  }

  /** Whether an offset is among those that memory has; there, what is missing never was. */
  public boolean isInMemory(long offset) {
    return offset < visible
        && placeInMemory(offset).filter(one -> one.offset() == offset).isPresent();
  }

  /** The oldest offset that a new subscription can read without waiting for the log. */
  public long firstInMemory() {
    return locked(() -> Math.max(history.firstKept(), history.head().base));
  }

  /** The first offset that the log keeps for late subscribers. Any thread. */
  public long firstLogged() {
    return history.firstLogged();
  }

  /** What a follower has read so far; it is about to go on elsewhere. */
  public void noteRead(PartitionReader reader) {
    runLocked(() -> eviction.marks().add(reader));
  }

  /** Notes that somebody who is no follower has read from an offset to before another. */
  public void markRead(long from, long to) {
    lock.lock();
    try {
      eviction.marks().add(from, to);
    } finally {
      lock.unlock();
    }
  }

  /** Counts the unread messages before an offset as dropped; call it before purging them. */
  public void dropUnread(long before) {
    eviction.dropUnread(before);
  }

  /** Evicts the history before an offset. This takes effect when the log has the record of it. */
  public void evict(long before) {
    eviction.evict(before);
  }

  /**
   * Up to where what follows an offset has to be read from the log; that offset if it is in memory,
   * or yet to come.
   */
  public long endInLog(long offset) {
    lock.lock();
    try {
      return Math.max(offset, Math.min(visible, history.following(offset).base));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Reads messages from the log, from one offset to before another.
   *
   * @param place of the page before, 0 for none
   */
  public void read(long from, long to, long place, int maxBytes, MessageLog.PageListener listener) {
    var request = new ReadRequest(topic.id(), index, from, to, place, maxBytes);
    services.log().orElseThrow().read(request, listener);
  }

  /** What was read, as chunks. */
  public Chunk chunks(LogPage page) {
    for (int i = 0; i < page.lost().size(); i += 2) {
      lost(page.lost().get(i), page.lost().get(i + 1));
    }
    for (int i = 0; i < page.size(); i++) {
      services.arrivals().seen(page.arrival(i));
    }
    return Chunk.of(page, topic::recoveredDeadlineNanos);
  }

  /** The log cannot read what it had from an offset (inclusive) to another (exclusive). */
  public void lost(long from, long to) {
    runLocked(() -> {
      SettledRanges all = lost == null ? new SettledRanges(0) : lost;
      all.add(from, to);
      lost = all;
    });
  }

  /** How many offsets from one (inclusive) to another (exclusive) are lost. */
  public long countLost(long from, long to) {
    SettledRanges all = lost;
    if (all == null) {
      return 0;
    }
    lock.lock();
    try {
      return to - from - all.missing(from, to);
    } finally {
      lock.unlock();
    }
  }

  boolean hasLost() {
    return lost != null;
  }

  /** Appends a record of what has been read, or settled in the case of dead letters. */
  public void checkpointRead(Consumer<LogRecord> log) {
    eviction.checkpoint(log);
  }

  // ---- going by itself, for the one partition of an implicit topic

  /** The most important thing that it holds. */
  public TopicContents contents() {
    List<PartitionReader> all;
    TopicContents contents;
    lock.lock();
    try {
      if (isBusy()) {
        return TopicContents.IN_USE;
      }
      all = List.copyOf(readers);
      ReadMarks read = eviction.currentMarks();
      if (!topic.hasDeadLetters()) {
        contents = history.contents(read, visible, services.nanos());
      } else if (read.contains(history.firstKept(), visible)) {
        contents = TopicContents.HISTORY;
      } else {
        return TopicContents.IN_USE;
      }
    } finally {
      lock.unlock();
    }
    return all.stream().allMatch(PartitionReader::isCaughtUp) ? contents : TopicContents.IN_USE;
  }

  private boolean isBusy() {
    return visible < chain.next() || appender.publishersWait() || topic.isHeld() || stamps != null;
  }

  /**
   * Takes no more messages, unless it has got one since it ended at that offset. Under the registry
   * lock.
   */
  public boolean close(long end) {
    return locked(() -> {
      closed = visible == end && !isBusy();
      return closed;
    });
  }

  /** Whether it was closed. */
  boolean isClosed() {
    return !unlessClosed(() -> {});
  }

  /** Does something that keeps it from being closed; returns false if it is too late. */
  boolean unlessClosed(Runnable hold) {
    lock.lock();
    try {
      if (!closed) {
        hold.run();
      }
      return !closed;
    } finally {
      lock.unlock();
    }
  }

  // ---- the topic

  void retentionChanged() {
    lock.lock();
    try {
      history.change(topic.retention(), topic.retentionConfigured());
      backpressure.retentionChanged();
    } finally {
      lock.unlock();
    }
    tend(MemoryPressure.NONE);
  }

  void delete() {
    List<PartitionReader> all;
    lock.lock();
    try {
      deleted = true;
      all = List.copyOf(readers);
      readers.clear();
      memory.releaseAll();
    } finally {
      lock.unlock();
    }
    all.forEach(reader -> reader.gone = true);
    all.forEach(PartitionReader::topicDeleted);
    waitingReaders.wakeAll();
    roomMade();
  }

  /** What it holds, and what has been published to it. */
  PartitionStats stats() {
    long end = visible;
    long bytes;
    lock.lock();
    try {
      bytes = memory.bytes();
    } finally {
      lock.unlock();
    }
    return new PartitionStats(index, Math.min(end, history.firstKept()), end, bytes, count());
  }

  // ---- recovery, by one thread, while others ask at the most what is needed of the log

  /** Puts messages from the log back at their offsets. */
  public void recover(long firstOffset, List<Message> messages, long arrival) {
    recovery.recover(firstOffset, messages, arrival);
  }

  /** Restores a checkpoint's state. */
  public void recover(LogRecord.PartitionState state) {
    recovery.recover(state);
  }

  /** Takes over that it stamps its messages. */
  public void recover(LogRecord.Stamped state) {
    stampNextMessage().recover(state);
    topic.declare();
  }

  /** Takes over that everything before an offset was purged. */
  void recoverPurge(long before) {
    runLocked(() -> {
      skipTo(before);
      forget(before);
    });
  }

  /** Restores an eviction and the read marks. */
  public void recover(LogRecord.History state) {
    eviction.recover(state);
  }

  /** Goes on at that offset at the least: what lies before may have been seen by somebody. */
  public void skipTo(long offset) {
    lock.lock();
    try {
      if (offset > chain.next()) {
        chain.skipTo(offset);
        visible = offset;
      }
    } finally {
      lock.unlock();
    }
  }
}
