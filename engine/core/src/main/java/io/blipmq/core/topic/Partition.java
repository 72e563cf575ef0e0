package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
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
import java.util.function.LongBinaryOperator;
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
  /** How often history is let go of within its age, at the most. */
  private static final int AGE_STEPS = 64;

  private static final VarHandle VISIBLE = visibleHandle();

  private final BrokerTopic topic;
  private final int index;
  private final EngineServices engineServices;
  private final ReentrantLock lock = new ReentrantLock();
  private final WaitingReaders waitingReaders = new WaitingReaders();
  private final ChunkChain chain;
  private final List<PartitionReader> followers = new ArrayList<>(1);
  private final History history;
  private final Backpressure backpressure;
  private final PartitionMemory memory;
  private final ReadMarks readMarks = new ReadMarks();
  private final PartitionAppender partitionAppender;

  /** Offsets that the log had and cannot read any more; null where there are none. */
  private volatile @Nullable SettledRanges lost;

  /** Null while no follower merges this partition with others. */
  private @Nullable OrderedReaders orderedReaders;

  /** Null unless it stamps its messages. Set under the lock. */
  private volatile @Nullable Stamps stamps;

  /** The largest {@code chain.next()} that the log was told. */
  private long checkpointed;

  /** What the log was told last that history leaves before, whether or not it has that yet. */
  private long leaving;

  /** Nobody gets anything that lies before. */
  private volatile long purged;

  /** Whether a checkpoint has said where it stands. Of recovery. */
  private boolean placed;

  /** The TTLs of the messages before this offset were derived from the wall clock. */
  private long recoveredEnd;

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

  Partition(BrokerTopic topic, int index, EngineServices engineServices) {
    this.topic = topic;
    this.index = index;
    this.engineServices = engineServices;
    this.chain = new ChunkChain(topic.firstOffset());
    this.visible = topic.firstOffset();
    if (topic.hasDeadLetters()) {
      readMarks.add(0, topic.firstOffset());
    }
    this.history =
        new History(
            chain.tail(),
            topic.retention(),
            topic.retentionConfigured(),
            engineServices.journaled());
    this.backpressure = new Backpressure(topic, chain, history, followers);
    this.memory = new PartitionMemory(chain, history, followers, engineServices);
    this.partitionAppender =
        new PartitionAppender(this, engineServices, lock, chain, history, backpressure);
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
    return !(engineServices.journaled() && message.qos() == QoS.AT_LEAST_ONCE);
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

  // ---- publishing

  PartitionAppender appender() {
    return partitionAppender;
  }

  EngineServices services() {
    return engineServices;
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
    return Math.max(visible, checkpointed);
  }

  /** Something can be read that could not be before. */
  void appended() {
    waitingReaders.wakeAll();
    if (chain.rolled()) {
      tend(engineServices.budget().pressure());
    }
  }

  /** Whether publishers wait for room. */
  public boolean publishersWait() {
    return partitionAppender.publishersWait();
  }

  /** The publishers that there is no room for, if there are any. */
  public Optional<HeldPublishers> heldPublishers() {
    return partitionAppender.held();
  }

  /** A follower that publishers may wait for has moved on. */
  public void roomMade() {
    partitionAppender.roomMade();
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
    lock.lock();
    try {
      Stamps clock = stamps == null ? new Stamps(this) : stamps;
      stamps = clock;
      return clock;
    } finally {
      lock.unlock();
    }
  }

  // ---- followers

  /** Whether there is one. Takes no lock. */
  boolean isFollowed() {
    return followed;
  }

  /** Adds a follower, which shows the chunk of its {@link ReadPosition} already. */
  public void follow(PartitionReader partitionReader, boolean limits) {
    lock.lock();
    try {
      followers.add(partitionReader);
      followed = true;
      backpressure.changed(limits);
    } finally {
      lock.unlock();
    }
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
  public void unfollow(PartitionReader partitionReader) {
    boolean sweep;
    lock.lock();
    try {
      backpressure.leaves(partitionReader);
      readMarks.add(partitionReader);
      followers.remove(partitionReader);
      if (orderedReaders != null && !orderedReaders.remove(partitionReader)) {
        orderedReaders = null;
      }
      followed = !followers.isEmpty();
      sweep = waitingReaders.left(partitionReader, followers.size());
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
    lock.lock();
    try {
      return place(engineServices.journaled() ? Math.max(offset, history.firstKept()) : offset, 0);
    } finally {
      lock.unlock();
    }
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
    Chunk chunk = history.inMemory(at, followers);
    if (chunk == null) {
      chunk = history.following(at);
      if (engineServices.journaled() && at < chunk.base) {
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
    lock.lock();
    try {
      history.trim(visible, chain.bytes(), topic);
      long at = history.offsetAt(createdMillis, visible);
      return place(at, createdMillis);
    } finally {
      lock.unlock();
    }
  }

  /** Wakes the follower at the next append; true if there is something to read already. */
  public boolean await(PartitionReader partitionReader, long position) {
    waitingReaders.add(partitionReader);
    return visible > position;
  }

  /** From now on publications are numbered by the {@link ArrivalClock}, for this follower. */
  public void order(PartitionReader partitionReader) {
    lock.lock();
    try {
      if (orderedReaders == null) {
        orderedReaders = new OrderedReaders();
      }
      orderedReaders.add(partitionReader);
    } finally {
      lock.unlock();
    }
  }

  /**
   * For an ordered follower that found nothing visible at its position: a lower bound for the
   * arrival of what is stored there. If nothing is, returns {@link ArrivalClock#NONE}, and tells
   * the follower when something has {@link PartitionReader#arrived}.
   */
  public long awaitArrival(PartitionReader partitionReader, long position) {
    lock.lock();
    try {
      if (chain.next() > position) {
        return visible > position ? 0 : partitionAppender.pendingArrival();
      }
      if (orderedReaders != null) {
        orderedReaders.await(partitionReader);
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
    return engineServices.arrivals().next();
  }

  /** Applies retention and overflow policies, and gives back memory that nobody needs. */
  void tend(MemoryPressure memoryPressure) {
    List<PartitionReader> all;
    lock.lock();
    try {
      chain.tended();
      history.trim(visible, chain.bytes(), topic);
      memory.leave(memoryPressure, visible);
      countDeadLetters();
      all = List.copyOf(followers);
    } finally {
      lock.unlock();
    }
    for (PartitionReader partitionReader : all) {
      partitionReader.enforce(memoryPressure);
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

  /** Dead letters leave where there are too many; those that nobody was done with are counted. */
  private void countDeadLetters() {
    if (topic.hasDeadLetters()) {
      long left = history.firstKept();
      countUnread(readMarks.missing(0, left, followers));
      readMarks.add(0, left);
    }
  }

  /**
   * Returns the kept messages before an offset that somebody has read, or settled if they are dead
   * letters, as pairs of from (inclusive) and to (exclusive).
   */
  public List<Long> readRanges(long before) {
    lock.lock();
    try {
      followers.forEach(readMarks::add);
      return readMarks.toList(history.firstKept()).stream()
          .map(offset -> Math.min(offset, before))
          .toList();
    } finally {
      lock.unlock();
    }
  }

  private void countUnread(long messages) {
    if (messages > 0) {
      topic.tally().dropped(DropReason.UNREAD, messages);
      engineServices.tally().dropped(DropReason.UNREAD, messages);
    }
  }

  /** Whether somebody has read a message that it still keeps. */
  public boolean wasRead() {
    return !readRanges(Long.MAX_VALUE).isEmpty();
  }

  /** Returns about how old its oldest message is; zero if it has none. */
  public Duration oldestAge() {
    lock.lock();
    try {
      long created = history.firstCreatedMillis(visible);
      return Duration.ofMillis(
          created == 0 ? 0 : topic.ageMillis(created, engineServices.millis()));
    } finally {
      lock.unlock();
    }
  }

  /** The first offset that a group or a late subscriber can still get. */
  public long first() {
    lock.lock();
    try {
      long first = history.firstKept();
      for (PartitionReader reader : followers) {
        first = Math.min(first, reader.position());
      }
      return Math.min(first, visible);
    } finally {
      lock.unlock();
    }
  }

  /** About how many bytes lie between two offsets; of what only groups need still, nothing. */
  public long bytes(long from, long to) {
    lock.lock();
    try {
      long before = Math.max(history.bytesBefore(from), history.bytesBeforeKept());
      return Math.max(0, history.bytesBefore(to) - before);
    } finally {
      lock.unlock();
    }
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
      all = List.copyOf(followers);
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
      readMarks.add(0, before);
    }
  }

  /** Whether a follower that stands in a chunk is so far behind that it should use the log. */
  public boolean isBehindMemory(Chunk chunk, MemoryPressure memoryPressure) {
    return memory.isBehind(chunk, memoryPressure);
  }

  // ---- the log

  /** Who may still ask the log for something between two offsets, both included. */
  public LogNeeds.Need need(long first, long last) {
    List<PartitionReader> all;
    LogNeeds.Need later;
    lock.lock();
    try {
      if (deleted) {
        return LogNeeds.Need.NONE;
      }
      if (last >= visible) {
        return LogNeeds.Need.REQUIRED;
      }
      later = needLater(first, last);
      all = List.copyOf(followers);
    } finally {
      lock.unlock();
    }
    if (all.stream().anyMatch(partitionReader -> partitionReader.needs(first, last))) {
      return LogNeeds.Need.REQUIRED;
    }
    return later == LogNeeds.Need.NONE && topic.hasDeadLetters()
        ? topic.deadLetterRetention().needOfAcknowledged(this, first, last)
        : later;
  }

  /** For whom messages between two offsets are kept that no follower needs. */
  private LogNeeds.Need needLater(long first, long last) {
    if (last < history.firstLogged()) {
      return LogNeeds.Need.NONE;
    }
    followers.forEach(readMarks::add);
    if (history.exact()) {
      return topic.hasDeadLetters() && readMarks.contains(first, last + 1)
          ? LogNeeds.Need.NONE
          : LogNeeds.Need.REQUIRED;
    }
    return readMarks.contains(history.firstLogged(), last + 1)
        ? LogNeeds.Need.HISTORY
        : LogNeeds.Need.UNREAD_HISTORY;
  }

  /** Whether an offset is among those that memory has; there, what is missing never was. */
  public boolean isInMemory(long offset) {
    return offset < visible
        && placeInMemory(offset).filter(one -> one.offset() == offset).isPresent();
  }

  /** The oldest offset that a new subscription can read without waiting for the log. */
  public long firstInMemory() {
    lock.lock();
    try {
      return Math.max(history.firstKept(), history.head().base);
    } finally {
      lock.unlock();
    }
  }

  /** The first offset that the log keeps for late subscribers. Any thread. */
  public long firstLogged() {
    return history.firstLogged();
  }

  /** What a follower has read so far; it is about to go on elsewhere. */
  public void noteRead(PartitionReader partitionReader) {
    lock.lock();
    try {
      readMarks.add(partitionReader);
    } finally {
      lock.unlock();
    }
  }

  /** Notes that somebody who is no follower has read from an offset to before another. */
  public void markRead(long from, long to) {
    lock.lock();
    try {
      readMarks.add(from, to);
    } finally {
      lock.unlock();
    }
  }

  /** Counts as dropped what nobody has read before an offset; call it before purging that. */
  public void dropUnread(long before) {
    long unread;
    lock.lock();
    try {
      long end = Math.min(before, visible);
      followers.forEach(readMarks::add);
      unread = readMarks.missing(Math.min(Math.max(purged, first()), end), end, List.of());
      readMarks.add(0, end);
    } finally {
      lock.unlock();
    }
    countUnread(unread);
  }

  /** Lets the log's history go that is older than an age; a step of it at a time. */
  void evictOlderThan(long ageMillis) {
    long before;
    lock.lock();
    try {
      boolean due =
          !history.exact()
              && history.oldBefore(topic.olderThan(ageMillis + ageMillis / AGE_STEPS), visible)
                  > history.firstLogged();
      if (!due) {
        return;
      }
      before = history.oldBefore(topic.olderThan(ageMillis), visible);
    } finally {
      lock.unlock();
    }
    evict(before);
  }

  /**
   * Has the log keep nothing before an offset for late subscribers; takes effect when the log has
   * that.
   */
  public void evict(long before) {
    if (topic.hasDeadLetters()) {
      topic.deadLetterRetention().evictAcknowledged(this, before);
      return;
    }
    LogRecord record;
    lock.lock();
    try {
      if (deleted || history.exact() || before <= history.firstLogged()) {
        return;
      }
      followers.forEach(readMarks::add);
      record = new LogRecord.History(topic.id(), index, before, readMarks.toList(before));
      leaving = Math.max(leaving, before);
    } finally {
      lock.unlock();
    }
    engineServices.log().orElseThrow().append(record, Durability.MEMORY, new Eviction(before));
  }

  /** Waits for the log to have that history has left. */
  private final class Eviction implements MessageLog.AppendListener {
    private final long before;

    Eviction(long before) {
      this.before = before;
    }

    @Override
    public void appended(Durability durability) {
      long unread;
      lock.lock();
      try {
        unread = readMarks.missing(history.firstLogged(), before, followers);
        history.evict(before);
        readMarks.add(0, before);
      } finally {
        lock.unlock();
      }
      countUnread(unread);
    }

    @Override
    public void failed(BlipException reason) {
      // It stays, and is looked at again.
      lock.lock();
      try {
        leaving = leaving == before ? 0 : leaving;
      } finally {
        lock.unlock();
      }
    }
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
    engineServices.log().orElseThrow().read(request, listener);
  }

  /** What was read, as chunks. */
  public Chunk chunks(LogPage page) {
    for (int i = 0; i < page.lost().size(); i += 2) {
      lost(page.lost().get(i), page.lost().get(i + 1));
    }
    for (int i = 0; i < page.size(); i++) {
      engineServices.arrivals().seen(page.arrival(i));
    }
    return Chunk.of(page, topic::recoveredDeadlineNanos);
  }

  /** The log cannot read what it had from an offset (inclusive) to another (exclusive). */
  public void lost(long from, long to) {
    lock.lock();
    try {
      SettledRanges all = lost == null ? new SettledRanges(0) : lost;
      all.add(from, to);
      lost = all;
    } finally {
      lock.unlock();
    }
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

  /** Appends to the log where the partition stands. */
  public void checkpoint(Consumer<LogRecord> log) {
    lock.lock();
    try {
      history.trim(visible, chain.bytes(), topic);
      if (!deleted) {
        checkpointed = chain.next();
        log.accept(
            new LogRecord.PartitionState(
                topic.id(),
                index,
                chain.next(),
                firstLeft(),
                chain.bytes(),
                history.allLandmarks(chain.next())));
        checkpointRead(log);
        if (stamps != null && stamps.from() != Long.MAX_VALUE) {
          log.accept(stamps.state());
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Appends to the log what of it has been read, or settled if it has dead letters. */
  public void checkpointRead(Consumer<LogRecord> log) {
    lock.lock();
    try {
      followers.forEach(readMarks::add);
      List<Long> read = readMarks.toList(firstLeft());
      if (!deleted && !read.isEmpty()) {
        log.accept(new LogRecord.History(topic.id(), index, firstLeft(), read));
      }
    } finally {
      lock.unlock();
    }
  }

  /** What a checkpoint says that is kept: not more than a record before it. */
  private long firstLeft() {
    return history.exact() ? history.firstLogged() : Math.max(history.firstLogged(), leaving);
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
      all = List.copyOf(followers);
      all.forEach(readMarks::add);
      if (!topic.hasDeadLetters()) {
        contents = history.contents(readMarks, visible, engineServices.nanos());
      } else if (readMarks.contains(history.firstKept(), visible)) {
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
    return visible < chain.next()
        || partitionAppender.publishersWait()
        || topic.isHeld()
        || stamps != null;
  }

  /** Its compact form, if the log has all that matters of it. */
  public Optional<DormantTopic> dormant() {
    lock.lock();
    try {
      List<Long> marks = history.allLandmarks(visible);
      if (marks.isEmpty() || lost != null || leaving > history.firstLogged()) {
        return Optional.empty();
      }
      long first = Math.max(history.firstLogged(), marks.get(0));
      long bytes = chain.bytes() - marks.get(1);
      return visible - first > DormantTopic.MAX_MESSAGES
          ? Optional.empty()
          : Optional.of(
              new DormantTopic(
                  topic.id(), topic.name(), first, visible, bytes, marks.get(2), marks.getLast()));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Takes no more messages, unless it has got one since it ended at that offset. Under the registry
   * lock.
   */
  public boolean close(long end) {
    lock.lock();
    try {
      closed = visible == end && !isBusy();
      return closed;
    } finally {
      lock.unlock();
    }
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
      all = List.copyOf(followers);
      followers.clear();
      memory.releaseAll();
    } finally {
      lock.unlock();
    }
    all.forEach(partitionReader -> partitionReader.gone = true);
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

  /** Puts messages from the journal where they were. */
  public void recover(long firstOffset, List<Message> messages, long arrival) {
    engineServices.arrivals().seen(arrival);
    lock.lock();
    try {
      skipTo(firstOffset);
      for (Message message : messages) {
        chain.put(message, topic.recoveredDeadlineNanos(message), arrival);
        engineServices.budget().take(message.memoryBytes());
      }
      if (stamps != null && !messages.isEmpty()) {
        stamps.recover(messages.getLast().createdMillis());
      }
      chain.counted(messages.size(), false);
      visible = chain.next();
      recoveredEnd = visible;
    } finally {
      lock.unlock();
    }
    if (chain.rolled()) {
      tend(engineServices.budget().pressure());
    }
  }

  /**
   * Takes over what a checkpoint says. At a start, all that it knows is in the log. Whoever has
   * read the log since an earlier one keeps what is in memory, though messages that no log has may
   * have taken further offsets.
   */
  public void recover(LogRecord.PartitionState state) {
    lock.lock();
    try {
      if (state.nextOffset() > chain.next() && !placed) {
        memory.releaseAll();
        chain.restore(state.nextOffset(), state.bytes());
        memory.restored();
        visible = chain.next();
        history.restore(
            chain.tail(), state.firstKept(), state.landmarks(), engineServices.millis());
        readMarks.add(0, state.firstKept());
      } else {
        skipTo(state.nextOffset());
        if (history.exact()) {
          history.moveTo(state.firstKept());
        }
      }
      placed = true;
    } finally {
      lock.unlock();
    }
  }

  /** Derives the TTLs of recovered messages again, now that the clock's jumps are known. */
  public void restartTtls() {
    changeTtls((before, derived) -> derived);
  }

  /** Counts the downtime that a clock which was behind at the start has hidden. */
  public void shortenTtls() {
    changeTtls(Math::min);
  }

  private void changeTtls(LongBinaryOperator choose) {
    lock.lock();
    try {
      for (Chunk chunk = memory.first(); chunk != null; chunk = chunk.next()) {
        for (long at = chunk.base; at < Math.min(chunk.end, recoveredEnd); at++) {
          Message message = chunk.message(at);
          if (message != null && chunk.deadline(at) != 0 && topic.expires(message)) {
            long derived = topic.recoveredDeadlineNanos(message);
            chunk.put(at, message, choose.applyAsLong(chunk.deadline(at), derived));
          }
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** Takes over that it stamps its messages. */
  public void recover(LogRecord.Stamped state) {
    stampNextMessage().recover(state);
    topic.declare();
  }

  /** Takes over that everything before an offset was purged. */
  void recoverPurge(long before) {
    lock.lock();
    try {
      skipTo(before);
      forget(before);
    } finally {
      lock.unlock();
    }
  }

  /** Takes over what the log says that is kept for late subscribers. */
  public void recover(LogRecord.History state) {
    lock.lock();
    try {
      history.evict(state.first());
      readMarks.add(0, state.first());
      for (int i = 0; i + 1 < state.read().size(); i += 2) {
        readMarks.add(state.read().get(i), state.read().get(i + 1));
      }
    } finally {
      lock.unlock();
    }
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
