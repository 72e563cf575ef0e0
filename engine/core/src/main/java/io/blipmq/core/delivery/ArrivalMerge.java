package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.tail.TailEntry;
import io.blipmq.core.delivery.tail.TailLink;
import io.blipmq.core.topic.arrival.ArrivalClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

// style: the kinds of heads belong to the one loop that orders them
/**
 * Delivers the messages of several cursors in the order in which the broker stored them, so that a
 * publisher's order holds across topics. Guarded by the subscription's lock, except for {@link
 * CursorHead#arrived}.
 *
 * <p>Every cursor that has a message is in {@code heads}, under a lower bound for the {@link
 * ArrivalClock} number of its next one. Only the first cursor delivers, and only up to the bound of
 * the second. While the first cannot be read, because the journal has not confirmed its message or
 * a page is still being read, the others wait. Redeliveries have the bound 0.
 *
 * <p>A cursor with nothing stored is not in {@code heads}. Its partition puts it into {@code
 * arrived} before it numbers the next publication. A poll reads the clock first, then empties
 * {@code arrived}, and delivers nothing beyond the number that it read. So every message with a
 * smaller number is represented in {@code heads}.
 *
 * <p>A merge may let memory-only messages <i>overtake</i> those that wait for the journal. It then
 * keeps the waiting cursors in {@code unconfirmed} instead. No journaled message overtakes, and no
 * message overtakes a confirmed one. With {@link Dispatcher.Order#BY_QOS}, none overtakes a
 * memory-only message either, which may wait behind an unconfirmed one in its partition.
 *
 * <p>A {@link TailMember} takes part like one cursor, and is placed again whenever the clock is
 * read. It counts as waiting only while all its entries are. Otherwise it hands the waiting
 * partition to a cursor.
 */
final class ArrivalMerge {
  /** The {@code limit} of a cursor that may deliver no new message. */
  private static final long NOTHING = -1;

  private final ArrivalClock clock;
  private final HeadQueue heads = new HeadQueue();
  private final Queue<CursorHead> arrived = new ConcurrentLinkedQueue<>();
  private final List<TailHead> tails = new ArrayList<>(0);

  /** Null unless messages may overtake. */
  private final @Nullable HeadQueue unconfirmed;

  private final boolean keepsQosOrder;

  private final Head resting = new RestingHead();
  private int lastTailId;
  private long deliveries;
  private boolean overtaking;

  /** The head that is delivering, and its {@link #limit}. Idle cursors need no such field. */
  private @Nullable Head delivering;

  private long limit;

  /** No memory-only message up to this number waits in {@code unconfirmed}; 0 if unknown. */
  private long clearThrough;

  /** A head in {@code unconfirmed} that is known to hide a memory-only message. */
  private @Nullable Head hiding;

  /** Messages with a higher number do not overtake. */
  long overtakesThrough = ArrivalClock.NONE;

  /** Whether no consumer has polled since the dispatcher's timer was set. */
  boolean ignored;

  /** Goes before all heads; null while it would be empty. */
  @Nullable ReturnedPrefetch returned;

  ArrivalMerge(ArrivalClock clock, Dispatcher.Order order) {
    this.clock = clock;
    this.keepsQosOrder = order == Dispatcher.Order.BY_QOS;
    boolean overtakes = keepsQosOrder || order == Dispatcher.Order.OVERTAKING;
    this.unconfirmed = overtakes ? new HeadQueue() : null;
  }

  /** A place in the merge. */
  abstract static class Head implements Comparable<Head> {
    long arrival = ArrivalClock.NONE;
    boolean readable;
    boolean awaitsJournal;
    boolean mayOvertake;

    /** Its place in a {@link HeadQueue}. */
    int index;

    /** Orders heads with the same number, together with {@link #id}. */
    abstract long source();

    abstract int id();

    /** Moves it to where its next message belongs. */
    abstract void place();

    abstract int deliver(ConsumerState consumer, DeliverySink sink, int max);

    /** Returns whether the last delivery ended because the consumer had no room or no credit. */
    abstract boolean wasRefused();

    /** For a head that awaits the journal, returns whether it must be placed again. */
    abstract boolean isConfirmed();

    /** Returns whether a memory-only message may wait behind its unconfirmed one. */
    abstract boolean hidesMemoryOnly();

    /** Messages without a number come in an order that a {@link Bookmark} can name. */
    @Override
    public int compareTo(Head other) {
      if (arrival != other.arrival) {
        return Long.compare(arrival, other.arrival);
      }
      int order = Long.compare(source(), other.source());
      return order != 0 ? order : Integer.compare(id(), other.id());
    }
  }

  /** The place of a tail's member. With parked pairs, it comes before every cursor. */
  private final class TailHead extends Head {
    private final TailMember member;
    private final int id = ++lastTailId;

    TailHead(TailMember member) {
      this.member = member;
    }

    @Override
    long source() {
      return -1;
    }

    @Override
    int id() {
      return id;
    }

    @Override
    void place() {
      readable = !member.memberships.turn.isPaused();
      mayOvertake = true;
      if (member.parkedCount() > 0) {
        move(this, 0, false);
        return;
      }
      TailLink next;
      do {
        next = member.peek();
        if (next != null && next.isReadable()) {
          mayOvertake = !next.journaled;
          move(this, next.arrival, false);
          return;
        }
      } while (member.await());
      boolean overtaken = next instanceof TailEntry entry && isOvertaken(member, entry);
      readable &= overtaken;
      // An entry that has become readable meanwhile must not be overtaken before its wake-up comes.
      move(
          this,
          next == null ? ArrivalClock.NONE : next.arrival,
          next != null && !overtaken && !next.isReadable());
    }

    @Override
    int deliver(ConsumerState consumer, DeliverySink sink, int max) {
      return member.deliver(consumer, sink, max, ArrivalMerge.this);
    }

    @Override
    boolean wasRefused() {
      return member.refused;
    }

    @Override
    boolean isConfirmed() {
      TailLink next = member.peek();
      return next == null || next.arrival != arrival || next.isReadable();
    }

    @Override
    boolean hidesMemoryOnly() {
      return member.tail.lastAnswered() >= arrival;
    }
  }

  /** The place of the first unread message of the resting topics, which cannot be read yet. */
  private static final class RestingHead extends Head {
    @Override
    long source() {
      return Long.MAX_VALUE;
    }

    @Override
    int id() {
      return 0;
    }

    @Override
    void place() {}

    @Override
    int deliver(ConsumerState consumer, DeliverySink sink, int max) {
      return 0;
    }

    @Override
    boolean wasRefused() {
      return false;
    }

    @Override
    boolean isConfirmed() {
      return true;
    }

    @Override
    boolean hidesMemoryOnly() {
      return false;
    }
  }

  /** Holds up the messages after an arrival number until its topic has woken. */
  void placeResting(long arrival) {
    move(resting, arrival, false);
  }

  /** A cursor's place in the merge. */
  final class CursorHead extends Head {
    private final Cursor cursor;
    private boolean forgotten;

    private CursorHead(Cursor cursor) {
      this.cursor = cursor;
    }

    /** Returns the highest arrival number that the cursor may deliver now. */
    long limit() {
      return equals(delivering) ? limit : NOTHING;
    }

    /**
     * Has the cursor placed again before the next delivery, because its partition is storing a
     * publication or has made one visible. Any thread; takes no lock.
     */
    void arrived() {
      arrived.add(this);
    }

    @Override
    long source() {
      return Bookmark.Mark.source(cursor);
    }

    @Override
    int id() {
      return cursor.id();
    }

    @Override
    void place() {
      ArrivalMerge.this.place(this);
    }

    @Override
    int deliver(ConsumerState consumer, DeliverySink sink, int max) {
      return cursor.deliver(consumer, sink, max);
    }

    @Override
    boolean wasRefused() {
      return cursor.refused;
    }

    @Override
    boolean isConfirmed() {
      return !cursor.isAtEnd();
    }

    @Override
    boolean hidesMemoryOnly() {
      return cursor.partition().arrivals().lastMemoryOnly() >= arrival;
    }
  }

  /** Adds a cursor; the caller must then call {@link #checkReady} for it. */
  void add(Cursor cursor) {
    cursor.head = new CursorHead(cursor);
    cursor.partition().order(cursor);
  }

  /** Adds a member; the caller must then call {@link #placeTails}. */
  void add(TailMember member) {
    tails.add(new TailHead(member));
  }

  /** Updates the places of the members, and forgets those that have left. */
  void placeTails() {
    for (int i = tails.size() - 1; i >= 0; i--) {
      TailHead head = tails.get(i);
      head.place();
      if (head.member.hasLeft()) {
        tails.remove(i);
      }
    }
  }

  /** Returns whether a later entry of a tail need not wait for one that is not readable. */
  boolean isOvertaken(TailMember member, TailEntry waiting) {
    if (unconfirmed == null || member.tail.lastAnswered() < waiting.arrival) {
      return false;
    }
    // A publication that is just being stored becomes readable before its publisher unlocks.
    waiting.source.partition().runLocked(() -> {});
    return !waiting.isReadable();
  }

  /** Returns the highest arrival number that the delivering head may deliver. */
  long limit() {
    return limit;
  }

  /** Returns whether the next delivery waits for a page from the journal. */
  boolean awaitsPage() {
    return !heads.isEmpty()
        && heads.first() instanceof CursorHead first
        && !first.readable
        && !first.cursor.readsFromMemory();
  }

  /** Updates a cursor's place, after it has moved or its messages have changed. */
  void checkReady(Cursor cursor) {
    CursorHead head = cursor.head;
    placeArrived(head);
    if (head != null) {
      place(head);
    }
  }

  /** Places the cursors that have called {@link CursorHead#arrived}; false if there were none. */
  boolean placeArrived() {
    boolean any = !arrived.isEmpty();
    placeArrived(null);
    return any;
  }

  void forget(Cursor cursor) {
    CursorHead head = cursor.head;
    if (head != null) {
      head.forgotten = true;
      move(head, ArrivalClock.NONE, false);
    }
    placeArrived(null);
  }

  /** Whether a poll may find something. */
  boolean isReady() {
    if (heads.isEmpty()) {
      return false;
    }
    Head first = heads.first();
    return first.readable && (first.arrival <= bound(unconfirmed) || mayOvertake(first));
  }

  private boolean mayOvertake(Head head) {
    return head.mayOvertake
        && head.arrival <= overtakesThrough
        && (!keepsQosOrder || overtakesOnlyJournaled(head.arrival));
  }

  /** Whether every cursor has delivered all that is stored. */
  boolean isEmpty() {
    placeTails();
    placeArrived(null);
    return heads.isEmpty() && bound(unconfirmed) == ArrivalClock.NONE;
  }

  /**
   * Returns a number up to which no message is left to deliver; negative if there is none.
   *
   * @param confirmedOnly whether to ignore the messages that may be overtaken
   */
  long finishedThrough(boolean confirmedOnly) {
    long horizon = horizon();
    long next = confirmedOnly ? bound(heads) : Math.min(bound(heads), bound(unconfirmed));
    return Math.min(horizon, next - 1);
  }

  /** Returns how far the cursors that are not delivering have come; see {@link OldPlace}. */
  Bookmark.Mark othersAmongOld(Cursor cursor, long lastOld) {
    if (limit > 0) {
      return OldPlace.othersBelow(limit > lastOld ? OldPlace.ALL : limit);
    }
    Head probe = new CursorHead(cursor);
    probe.arrival = lastOld + 1;
    return heads.hasNumberedUpTo(probe) ? Bookmark.Mark.START : OldPlace.EARLIER_FINISHED;
  }

  /** Whether the message that is being delivered overtakes others. */
  boolean isOvertaking() {
    return overtaking;
  }

  /** Whether the overtaking message with this number leaves no memory-only message behind. */
  boolean overtakesOnlyJournaled(long arrival) {
    if (arrival > clearThrough && unconfirmed != null) {
      long last = last();
      hiding = hiding == null ? unconfirmed.find(Head::hidesMemoryOnly) : hiding;
      if (hiding != null) {
        return false;
      }
      clearThrough = last;
    }
    return true;
  }

  /** Delivers the messages that a consumer may take now. */
  int deliver(ConsumerState consumer, DeliverySink sink, int max) {
    ignored = false;
    int taken = 0;
    long horizon = horizon();
    while (taken < max && isReady()) {
      Head first = heads.first();
      if (first.arrival > horizon) {
        horizon = horizon();
        continue;
      }
      long waiting = bound(unconfirmed);
      if (first.arrival > waiting && placeConfirmed()) {
        continue;
      }
      heads.remove(first);
      overtaking = first.arrival > waiting;
      // The publication after an overtaking one may be journaled.
      delivering = first;
      limit = overtaking ? first.arrival : Math.min(horizon, Math.min(waiting, bound(heads)));
      first.arrival = ArrivalClock.NONE;
      try {
        taken += first.deliver(consumer, sink, max - taken);
      } finally {
        overtaking = false;
        delivering = null;
        first.place();
      }
      if (first.wasRefused()) {
        break;
      }
    }
    deliveries += taken;
    return taken;
  }

  /** Returns how many messages it has delivered. */
  long deliveries() {
    return deliveries;
  }

  /** Places the first waiting cursor again if its wake-up is on its way; false if it is not. */
  private boolean placeConfirmed() {
    Head first = unconfirmed == null ? null : unconfirmed.first();
    if (first == null || !first.isConfirmed()) {
      return false;
    }
    first.place();
    return true;
  }

  private static long bound(@Nullable HeadQueue queue) {
    return queue == null ? ArrivalClock.NONE : queue.firstArrival();
  }

  /** Returns an arrival number such that the heads cover every message up to it. */
  private long horizon() {
    long horizon = last();
    placeTails();
    placeArrived(null);
    return horizon;
  }

  private long last() {
    return tails.isEmpty() ? clock.last() : clock.lastIndexed();
  }

  private void placeArrived(@Nullable CursorHead except) {
    for (CursorHead head = arrived.poll(); head != null; head = arrived.poll()) {
      if (head != except) {
        place(head);
      }
    }
  }

  private void place(CursorHead head) {
    if (head.forgotten) {
      return;
    }
    Cursor cursor = head.cursor;
    head.mayOvertake = false;
    if (cursor.pending().hasMore() || cursor.subscription.journal().isRecovering()) {
      head.readable = true;
      move(head, 0, false);
      return;
    }
    Backlog backlog = cursor.backlog();
    long next = backlog.readableArrival();
    if (next == BacklogPosition.UNREADABLE) {
      long bound = backlog.awaitArrival();
      if (bound == 0 && !backlog.readsLog()) {
        // The message has just become visible.
        next = backlog.readableArrival();
      }
      if (next == BacklogPosition.UNREADABLE) {
        head.readable = false;
        move(
            head,
            bound == 0 && cursor.subscription.named() ? backlog.notedArrival() : bound,
            bound != 0);
        if (bound == ArrivalClock.NONE) {
          cursor.mayBeIdle();
        }
        return;
      }
    }
    head.readable = !cursor.pending().isFull();
    move(head, next, false);
    if (unconfirmed != null && !backlog.readsLog()) {
      Message message = backlog.walker.message();
      head.mayOvertake = message == null || cursor.partition().droppable(message);
    } else if (heads.first() != head) {
      backlog.shelveIfCrowded();
    }
  }

  private void move(Head head, long arrival, boolean awaitsJournal) {
    if (arrival == head.arrival && awaitsJournal == head.awaitsJournal) {
      return;
    }
    if (head.arrival != ArrivalClock.NONE) {
      queueOf(head).remove(head);
      hiding = head.equals(hiding) ? null : hiding;
    }
    head.arrival = arrival;
    head.awaitsJournal = awaitsJournal;
    if (arrival != ArrivalClock.NONE) {
      queueOf(head).add(head);
      if (awaitsJournal && arrival <= clearThrough && head.hidesMemoryOnly()) {
        clearThrough = 0;
      }
    }
  }

  private HeadQueue queueOf(Head head) {
    return head.awaitsJournal && unconfirmed != null ? unconfirmed : heads;
  }
}
