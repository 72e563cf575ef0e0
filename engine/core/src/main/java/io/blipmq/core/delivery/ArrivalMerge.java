package io.blipmq.core.delivery;

import io.blipmq.core.topic.ArrivalClock;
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
 */
final class ArrivalMerge {
  /** The {@code limit} of a cursor that may deliver no new message. */
  private static final long NOTHING = -1;

  private final ArrivalClock clock;
  private final TreeSet<Head> heads = new TreeSet<>();
  private final Queue<Head> arrived = new ConcurrentLinkedQueue<>();

  ArrivalMerge(ArrivalClock clock) {
    this.clock = clock;
  }

  /** A cursor's place in the merge. */
  final class Head implements Comparable<Head> {
    private final Cursor cursor;
    private long arrival = ArrivalClock.NONE;
    private boolean readable;
    private boolean forgotten;

    /** The highest arrival number that the cursor may deliver now. */
    long limit = NOTHING;

    private Head(Cursor cursor) {
      this.cursor = cursor;
    }

    /** Notes that the cursor's partition is storing a publication. Any thread; takes no lock. */
    void arrived() {
      arrived.add(this);
    }

    @Override
    public int compareTo(Head other) {
      int order = Long.compare(arrival, other.arrival);
      return order != 0 ? order : Integer.compare(cursor.id(), other.cursor.id());
    }
  }

  /** Adds a cursor; the caller must then call {@link #look} for it. */
  void add(Cursor cursor) {
    cursor.head = new Head(cursor);
    cursor.partition().order(cursor);
  }

  /** Updates a cursor's place, after it has moved or its messages have changed. */
  void look(Cursor cursor) {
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
      move(head, ArrivalClock.NONE);
    }
    placeArrived(null);
  }

  /** Whether a poll may find something. */
  boolean isReady() {
    return !heads.isEmpty() && heads.first().readable;
  }

  /** Whether every cursor has delivered all that is stored. */
  boolean isEmpty() {
    placeArrived(null);
    return heads.isEmpty();
  }

  /** Delivers the messages that a consumer may take now. */
  int deliver(ConsumerState consumer, DeliverySink sink, int max) {
    int taken = 0;
    long horizon = horizon();
    while (taken < max && isReady()) {
      Head first = heads.first();
      if (first.arrival > horizon) {
        horizon = horizon();
        continue;
      }
      heads.pollFirst();
      first.arrival = ArrivalClock.NONE;
      first.limit = heads.isEmpty() ? horizon : Math.min(horizon, heads.first().arrival);
      try {
        taken += first.cursor.deliver(consumer, sink, max - taken);
      } finally {
        first.limit = NOTHING;
        place(first);
      }
      if (first.cursor.refused) {
        break;
      }
    }
    return taken;
  }

  /** Returns an arrival number such that {@code heads} covers every message up to it. */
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
    boolean redelivers = cursor.pending().hasMore() || cursor.subscription.journal().isRecovering();
    long next = redelivers ? 0 : cursor.backlog().readableArrival();
    head.readable =
        redelivers || (next != BacklogPosition.UNREADABLE && !cursor.pending().isFull());
    move(head, next == BacklogPosition.UNREADABLE ? cursor.backlog().awaitArrival() : next);
    if (next != BacklogPosition.UNREADABLE && !redelivers && heads.first() != head) {
      cursor.backlog().shelveIfCrowded();
    }
  }

  private void move(Head head, long arrival) {
    if (arrival != head.arrival) {
      if (head.arrival != ArrivalClock.NONE) {
        heads.remove(head);
      }
      head.arrival = arrival;
      if (arrival != ArrivalClock.NONE) {
        heads.add(head);
      }
    }
  }
}
