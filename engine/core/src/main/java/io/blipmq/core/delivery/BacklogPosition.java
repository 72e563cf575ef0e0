package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.port.SparseNumbers;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import io.blipmq.core.topic.RequiredPrefix;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A cursor's place among the unread messages of a partition. It walks along the partition's chunks
 * in memory or, with a {@link BacklogReader}, along pages from the log. The subclass decides what
 * happens to each message.
 *
 * <p>Guarded by the subscription's lock. The cursor has the chunk and the position that publishers
 * see.
 */
public abstract class BacklogPosition {
  /** Returned instead of an arrival number when no message can be read now. */
  static final long UNREADABLE = BacklogReader.UNREADABLE;

  final Partition partition;
  final ChunkWalker walker;

  /** Messages created before this time are skipped, until the first newer one. */
  long notBeforeMillis;

  /** Droppable messages from this offset up to {@link #dropBelow} (exclusive) are skipped. */
  long dropFrom;

  long dropBelow;

  final Cursor cursor;
  final Subscription subscription;
  private final Runnable roomMade;
  private @Nullable BacklogReader backlog;

  /**
   * Whether the walker is on a page of {@link #walkOn}, which the reader's next does not follow.
   */
  private boolean onOtherPage;

  BacklogPosition(Cursor cursor) {
    this.cursor = cursor;
    this.subscription = cursor.subscription;
    this.partition = cursor.partition();
    Chunk memory = cursor.chunk;
    this.walker = new ChunkWalker(memory == null ? Chunk.none() : memory, cursor.position);
    this.roomMade = partition::roomMade;
  }

  /** Returns the reader of the log; null while the cursor reads from memory. */
  @Nullable BacklogReader reader() {
    return backlog;
  }

  /** Writes what a sleeping cursor must remember; returns the reader of the log, if any. */
  @Nullable BacklogReader pack(SparseNumbers packed) {
    commit();
    boolean drops = dropBelow > walker.offset;
    packed.add(drops ? dropFrom : 0);
    packed.add(drops ? dropBelow : 0);
    packed.add(notBeforeMillis);
    return backlog;
  }

  void unpack(SparseNumbers.Reader packed, CursorParts.@Nullable Kept kept) {
    dropFrom = packed.next();
    dropBelow = packed.next();
    notBeforeMillis = packed.next();
    if (kept != null && kept.reader() != null) {
      backlog = kept.reader();
      walker.chunk = kept.page();
    }
  }

  /** Returns whether a purged message must still be read, to restore its lease. */
  boolean needsPurged() {
    return cursor.recovery().nextAwaitingHolder() < partition.purged();
  }

  /** Returns whether the messages are read from the log, and not from memory. */
  boolean readsLog() {
    return backlog != null;
  }

  /** The chunk to be read next; null if it has to be read from the log. Any thread. */
  @Nullable Chunk chunk() {
    return cursor.chunk;
  }

  /** The offset to be read next. Any thread. */
  long position() {
    return cursor.position;
  }

  /** Returns whether an offset is in the chunk or page that is being read. */
  boolean isAtHand(long offset) {
    return offset >= walker.chunk.base() && offset < walker.chunk.end();
  }

  /** Returns a message that is at hand; null where a publish failed. */
  @Nullable Message message(long offset) {
    assert isAtHand(offset) : offset;
    return walker.chunk.message(offset);
  }

  /** Returns the arrival number of a message that is at hand. */
  long arrival(long offset) {
    assert isAtHand(offset) : offset;
    return walker.chunk.arrival(offset);
  }

  /** Returns whether a message can be read now. */
  boolean hasMore() {
    long visible = partition.visible();
    skipOthers(visible);
    if (cursor.position >= visible) {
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
    skipOthers(partition.visible());
    BacklogReader reader = backlog;
    if (reader == null) {
      return partition.await(cursor, cursor.position, indexedPrefix(cursor));
    }
    Optional<ReadPosition> end =
        cursor.position >= partition.visible()
            ? partition.placeInMemory(cursor.position)
            : Optional.empty();
    if (end.isPresent()) {
      continueAt(end.get());
      return partition.await(cursor, cursor.position, indexedPrefix(cursor));
    }
    reader.want();
    return false;
  }

  /**
   * Returns the prefix that a message needs to wake a cursor; null if the cursor has to see every
   * message, for example to record its outcome or to merge it with other partitions.
   */
  private static @Nullable RequiredPrefix indexedPrefix(Cursor cursor) {
    Subscription owner = cursor.subscription;
    RequiredPrefix prefix = owner.filter.current().requiredPrefix();
    if (prefix == null
        || cursor.names != null
        || owner.named()
        || cursor.keepsSettled
        || cursor.head != null) {
      return null;
    }
    SubscriberState subscriber = owner.subscriber;
    if (subscriber != null && (subscriber.wantsRetained || subscriber.gaps.hasHolesToJudge())) {
      return null;
    }
    return owner.settings().overflow() == OverflowPolicy.DROP_OLDEST ? prefix : null;
  }

  /** Moves a cursor past the messages that did not wake it, because its filter rejects them. */
  static void skipRejected(Cursor cursor) {
    NameFilter names = cursor.names;
    if (names != null) {
      names.skipInMemory();
    }
    RequiredPrefix prefix = indexedPrefix(cursor);
    if (prefix != null && cursor.chunk != null) {
      long end = cursor.partition.rejectedEnd(cursor, prefix, cursor.position);
      if (end > cursor.position) {
        cursor.visit(awake -> awake.backlog().passOverRejected(end));
      }
    }
  }

  /** Moves to the first offset that may have one of the cursor's names, or to an end before it. */
  void skipOthers(long visible) {
    NameFilter names = cursor.names;
    if (names == null || subscription.journal().isRecovering()) {
      return;
    }
    long own = Math.min(visible, names.matches.next(walker.offset));
    boolean moves = own > walker.offset;
    if (moves) {
      jumpOverOthers(own);
      commit();
    }
    BacklogReader reader = backlog;
    if (reader != null && (moves || own == visible) && !reader.has(own)) {
      partition.placeInMemory(own).ifPresentOrElse(this::continueAt, reader::overtaken);
    }
  }

  /** Passes over the walker's message, which has another name, and over those that follow it. */
  void passOverOthers(NameFilter names, long visible) {
    long own = Math.min(visible, names.matches.next(walker.offset + 1));
    for (long end = Math.min(visible, walker.chunk.end()); own < end; own++) {
      Message message = walker.chunk.message(own);
      if (message == null || names.test(own, message)) {
        break;
      }
    }
    jumpOverOthers(own);
  }

  private void jumpOverOthers(long to) {
    cursor.passOverOthers(walker.offset, to);
    walker.offset = to;
    walker.toLast();
  }

  void passOverRejected(long end) {
    // The first message after the start time ends that limit, even if the filter rejects it.
    while (notBeforeMillis > 0 && standsBefore(end)) {
      if (walker.chunk.createdMillis(walker.offset) >= notBeforeMillis) {
        reachStartTime();
      } else {
        cursor.passOver(walker.offset++, Outcome.SKIPPED);
      }
    }
    if (walker.offset < end) {
      cursor.end(walker.offset, end, Outcome.FILTERED);
    }
    skipTo(end);
  }

  /**
   * Returns the arrival number of the next message, or {@link #UNREADABLE}. In that case, the
   * cursor is checked again when a message becomes readable.
   */
  long readableArrival() {
    if (backlog != null && backlog.shelvedArrival != UNREADABLE) {
      return backlog.shelvedArrival;
    }
    long visible;
    do {
      visible = partition.visible();
      skipOthers(visible);
      boolean there = cursor.position < visible && before(visible);
      commit();
      if (there) {
        return walker.arrival();
      }
    } while (awaitMore() && partition.visible() > visible);
    return UNREADABLE;
  }

  /** Returns a lower bound for the arrival number of a stored message that is not readable yet. */
  long awaitArrival() {
    return backlog == null ? partition.awaitArrival(cursor, cursor.position) : 0;
  }

  /** Returns a lower bound for the arrival number of the next message in the log. */
  long notedArrival() {
    return backlog == null ? 0 : backlog.head.arrival();
  }

  /** Releases the current page if pages use too much memory; other cursors deliver first anyway. */
  void shelveIfCrowded() {
    BacklogReader reader = backlog;
    if (reader != null && reader.shelvedArrival == UNREADABLE && reader.isCrowded()) {
      reader.shelve(walker.arrival());
    }
  }

  /** Releases the pages from the log until the next poll. */
  void shelve() {
    if (backlog != null && backlog.holdsPages() && before(partition.visible()) && backlog != null) {
      backlog.shelve(walker.arrival());
    }
    commit();
  }

  /** Returns whether the message at an offset has been read from the log ahead of its turn. */
  boolean hasInPages(long offset) {
    return backlog != null && backlog.has(offset);
  }

  /** Returns the number of unread messages. */
  public long count() {
    return cursor.unread();
  }

  /**
   * Returns when the first unread message became visible, in milliseconds since 1970; 0 if unknown.
   */
  long firstVisibleMillis() {
    long visible = partition.visible();
    Message message = standsBefore(visible) ? walker.message() : null;
    if (message == null) {
      return backlog == null || walker.offset >= visible ? 0 : backlog.head.visibleMillis();
    }
    return message.visibleMillis();
  }

  /** Has the first unread message read from the log if that is due, and no page is expected. */
  void watchHead() {
    if (backlog != null && !noteHead(backlog.head) && !backlog.awaitsPage()) {
      backlog.head.check();
    }
  }

  boolean isWatchedBy(BacklogHead head) {
    return backlog != null && backlog.head.equals(head);
  }

  /** Notes the first unread message if it is at hand; returns whether it is. */
  private boolean noteHead(BacklogHead head) {
    boolean atHand = isAtHand(walker.offset) && walker.chunk.has(walker.offset);
    if (atHand) {
      head.note(walker.chunk, walker.offset);
    }
    return atHand;
  }

  /**
   * Runs an action that may advance along a page that is not the reader's. Returns whether the
   * first unread message is on that page afterward.
   */
  boolean walkOn(Chunk page, Runnable action) {
    BacklogReader reader = Objects.requireNonNull(backlog);
    Chunk own = walker.chunk;
    long from = walker.offset;
    walker.chunk = page;
    onOtherPage = true;
    try {
      action.run();
      return noteHead(reader.head);
    } finally {
      onOtherPage = false;
      if (!reader.isClosed()) {
        walker.chunk = own;
        if (walker.offset > from) {
          reader.overtaken();
        }
      }
    }
  }

  /**
   * Advances over gaps to the next message; returns whether one before {@code end} can be read now.
   */
  boolean before(long end) {
    while (true) {
      boolean there = standsBefore(end);
      BacklogReader reader = backlog;
      if (there || reader == null || walker.offset >= end || onOtherPage) {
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
  boolean standsBefore(long end) {
    long from = walker.offset;
    boolean there = walker.before(end);
    if (walker.offset > from && !subscription.journal().isRecovering()) {
      cursor.passOverGap(from, walker.offset);
    }
    return there;
  }

  /** Switches to reading from the log if the cursor is too far behind to stay in memory. */
  void leaveMemory(MemoryPressure pressure) {
    long visible = partition.visible();
    if (backlog != null) {
      return;
    }
    if (cursor.position >= visible || !standsBefore(visible)) {
      walker.toLast();
      commit();
      return;
    }
    if (partition.isBehindMemory(cursor, walker.chunk, pressure)) {
      var head = new BacklogHead(cursor);
      noteHead(head);
      moveTo(new ReadPosition(null, walker.offset, notBeforeMillis), head);
    }
  }

  /** Stops skipping by time. The journal must know, or a restart would skip later messages. */
  void reachStartTime() {
    notBeforeMillis = 0;
    cursor.subscription.journal().changed(cursor);
  }

  /** Like {@link #moveTo(ReadPosition)}, but goes on skipping to its start time. */
  void continueAt(ReadPosition place) {
    moveTo(new ReadPosition(place.chunk(), place.offset(), notBeforeMillis));
  }

  /** Moves to another position. The caller must then call {@link Subscription#checkReady}. */
  void moveTo(ReadPosition place) {
    moveTo(place, null);
  }

  private void moveTo(ReadPosition place, @Nullable BacklogHead known) {
    close();
    cursor.limitChanged();
    dropBelow = 0;
    notBeforeMillis = place.notBeforeMillis();
    Chunk memory = place.chunk();
    if (memory == null) {
      BacklogHead head = known == null ? new BacklogHead(cursor) : known;
      backlog = new BacklogReader(cursor, place.offset(), head);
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
    Chunk memory = cursor.chunk;
    if (memory != null && partition.isGone(memory)) {
      ReadPosition found =
          needsPurged()
              ? new ReadPosition(null, cursor.position, 0)
              : partition.resume(cursor.position);
      continueAt(found);
    }
  }

  /** Moves forward to at least this offset. */
  void skipTo(long offset) {
    if (backlog != null) {
      moveTo(
          new ReadPosition(null, Math.max(walker.offset, offset), notBeforeMillis), backlog.head);
      return;
    }
    while (standsBefore(offset)) {
      walker.offset = Math.min(offset, walker.chunk.end());
    }
    walker.offset = Math.max(walker.offset, offset);
    commit();
  }

  /** Releases the page read from the log, because there is no consumer to deliver to. */
  void rest() {
    if (backlog != null) {
      noteHead(backlog.head);
    }
    walker.jump(Chunk.none(), walker.offset);
    commit();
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
  void commit() {
    assert cursor.backlog() == this : "the cursor has slept";
    Chunk memory = backlog == null ? walker.chunk : null;
    if (walker.offset == cursor.position && memory == cursor.chunk) {
      return;
    }
    cursor.chunk = memory;
    cursor.position = walker.offset;
    cursor.outOfTurn().reached(cursor.position);
    if (partition.publishersWait()) {
      subscription.lock.later(roomMade);
    }
  }
}
