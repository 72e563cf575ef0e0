package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.topic.ArrivalClock;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the messages of several cursors in the order in which the broker stored them, so that a
 * publisher's order holds across topics. Guarded by the subscription's lock, except for {@link
 * Head#arrived}.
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
 * message overtakes a confirmed one.
 */
final class ArrivalMerge {
  /** The {@code limit} of a cursor that may deliver no new message. */
  private static final long NOTHING = -1;

  private final ArrivalClock clock;
  private final NavigableSet<Head> heads = new TreeSet<>();
  private final Queue<Head> arrived = new ConcurrentLinkedQueue<>();

  /** Null unless messages may overtake. */
  private final @Nullable NavigableSet<Head> unconfirmed;

  private boolean overtaking;

  /** The head that is delivering, and its {@link Head#limit}. Idle cursors need no such field. */
  private @Nullable Head delivering;

  private long limit;

  /** No memory-only message up to this number waits in {@code unconfirmed}; 0 if unknown. */
  private long clearThrough;

  /** Whether no consumer has polled since the dispatcher's timer was set. */
  boolean ignored;

  ArrivalMerge(ArrivalClock clock, boolean overtakes) {
    this.clock = clock;
    this.unconfirmed = overtakes ? new TreeSet<>() : null;
  }

  /** A cursor's place in the merge. */
  final class Head implements Comparable<Head> {
    private final Cursor cursor;
    private long arrival = ArrivalClock.NONE;
    private boolean readable;
    private boolean forgotten;
    private boolean awaitsJournal;
    private boolean mayOvertake;

    private Head(Cursor cursor) {
      this.cursor = cursor;
    }

    /** Returns the highest arrival number that the cursor may deliver now. */
    long limit() {
      return equals(delivering) ? limit : NOTHING;
    }

    /** Notes that the cursor's partition is storing a publication. Any thread; takes no lock. */
    void arrived() {
      arrived.add(this);
    }

    /** Messages without a number come in an order that a {@link Bookmark} can name. */
    @Override
    public int compareTo(Head other) {
      if (arrival != other.arrival) {
        return Long.compare(arrival, other.arrival);
      }
      int order = Long.compare(Bookmark.Mark.source(cursor), Bookmark.Mark.source(other.cursor));
      return order != 0 ? order : Integer.compare(cursor.id(), other.cursor.id());
    }
  }

  /** Adds a cursor; the caller must then call {@link #checkReady} for it. */
  void add(Cursor cursor) {
    cursor.head = new Head(cursor);
    cursor.partition().order(cursor);
  }

  /** Updates a cursor's place, after it has moved or its messages have changed. */
  void checkReady(Cursor cursor) {
    Head head = cursor.head;
    placeArrived(head);
    if (head != null) {
      place(head);
    }
  }

  void forget(Cursor cursor) {
    Head head = cursor.head;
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
    return first.readable && (first.mayOvertake || first.arrival <= bound(unconfirmed));
  }

  /** Whether every cursor has delivered all that is stored. */
  boolean isEmpty() {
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
    Head probe = new Head(cursor);
    probe.arrival = lastOld + 1;
    Head newestOld = heads.floor(probe);
    return newestOld != null && newestOld.arrival > 0
        ? Bookmark.Mark.START
        : OldPlace.EARLIER_FINISHED;
  }

  /** Whether the message that is being delivered overtakes others. */
  boolean isOvertaking() {
    return overtaking;
  }

  /** Whether the overtaking message with this number leaves no memory-only message behind. */
  boolean overtakesOnlyJournaled(long arrival) {
    if (arrival > clearThrough && unconfirmed != null) {
      long last = clock.last();
      for (Head head : unconfirmed) {
        if (head.cursor.partition().arrivals().lastMemoryOnly() > head.arrival) {
          return false;
        }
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
      heads.pollFirst();
      overtaking = first.arrival > waiting;
      // The publication after an overtaking one may be journaled.
      delivering = first;
      limit = overtaking ? first.arrival : Math.min(horizon, Math.min(waiting, bound(heads)));
      first.arrival = ArrivalClock.NONE;
      try {
        taken += first.cursor.deliver(consumer, sink, max - taken);
      } finally {
        overtaking = false;
        delivering = null;
        place(first);
      }
      if (first.cursor.refused) {
        break;
      }
    }
    return taken;
  }

  /** Places the first waiting cursor again if its wake-up is on its way; false if it is not. */
  private boolean placeConfirmed() {
    Head first = unconfirmed == null ? null : unconfirmed.first();
    if (first == null || first.cursor.position() >= first.cursor.partition().visible()) {
      return false;
    }
    place(first);
    return true;
  }

  private static long bound(@Nullable NavigableSet<Head> set) {
    return set == null || set.isEmpty() ? ArrivalClock.NONE : set.first().arrival;
  }

  /** Returns an arrival number such that the heads cover every message up to it. */
  private long horizon() {
    long horizon = clock.last();
    placeArrived(null);
    return horizon;
  }

  private void placeArrived(@Nullable Head except) {
    for (Head head = arrived.poll(); head != null; head = arrived.poll()) {
      if (head != except) {
        place(head);
      }
    }
  }

  private void place(Head head) {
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
        move(head, bound, bound != 0);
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
      setOf(head).remove(head);
    }
    head.arrival = arrival;
    head.awaitsJournal = awaitsJournal;
    if (arrival != ArrivalClock.NONE) {
      setOf(head).add(head);
      clearThrough = awaitsJournal ? 0 : clearThrough;
    }
  }

  private NavigableSet<Head> setOf(Head head) {
    return head.awaitsJournal && unconfirmed != null ? unconfirmed : heads;
  }
}
