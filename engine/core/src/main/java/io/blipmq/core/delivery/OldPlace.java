package io.blipmq.core.delivery;

import io.blipmq.core.delivery.Bookmark.Mark;
import io.blipmq.core.topic.PartitionArrivals.Seek;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.arrival.Missed;
import java.util.HashMap;
import java.util.Map;

/**
 * Where a replay resumes among the <i>old</i> messages, which releases up to 1.1.0 have stored.
 * Guarded by the subscription's lock.
 *
 * <p>Those releases numbered only some messages, and could begin again at a restart. The numbers of
 * a partition therefore fall as well as rise, and no number says what is finished. Instead, a
 * bookmark's first mark holds the partition and offset of the last delivery. Its second mark says
 * what the {@link ArrivalMerge} then knew of the other partitions:
 *
 * <ul>
 *   <li>{@link #othersBelow}: each is finished up to its first message whose number reaches a
 *       bound.
 *   <li>{@link #EARLIER_FINISHED}: those that sort earlier have no old message left.
 *   <li>{@link Mark#START}: those that sort earlier are finished up to their first numbered
 *       message.
 * </ul>
 *
 * <p>A resume finds such a first message by reading the partition from the replay's start. If
 * messages have been removed there, it may have been one of them, so the rest comes again.
 */
final class OldPlace {
  /** The bound if the other partitions have no old message left. */
  static final long ALL = Long.MAX_VALUE;

  static final Mark EARLIER_FINISHED = othersBelow(0);

  private final Mark latest;
  private final Mark others;
  private final long lastOld;
  private final long since;

  /** The cursors that have not reached their bound, with the offset that each reads next. */
  private final Map<Cursor, Long> searching = new HashMap<>();

  /** Takes the number above which no message is old, and the replay's {@link ArrivalMark#since}. */
  OldPlace(Bookmark bookmark, long lastOld, long since) {
    this.latest = bookmark.finished();
    // A memory-only message overtakes only after all old ones.
    this.others = bookmark.passed().number() > 0 ? othersBelow(ALL) : bookmark.passed();
    this.lastOld = lastOld;
    this.since = since;
  }

  static Mark othersBelow(long bound) {
    return new Mark(0, Long.MAX_VALUE, bound);
  }

  /** Converts a bookmark of release 1.2.0, which could hold the highest old number so far. */
  static Bookmark converted(Bookmark given, long lastOld) {
    long number = given.finished().number();
    return number == 0 || number >= lastOld
        ? given
        : new Bookmark(
            given.epoch(), Mark.START, othersBelow(number), given.replay(), given.scanOwed());
  }

  private boolean isLatest(Cursor cursor) {
    return Mark.source(cursor) == latest.source();
  }

  /** Returns the bound of another partition than the latest; 0 if nothing is finished there. */
  private long bound(Cursor cursor) {
    if (others.isAfter(EARLIER_FINISHED)) {
      return others.offset();
    }
    if (Mark.source(cursor) > latest.source()) {
      return 0;
    }
    return others.equals(EARLIER_FINISHED) ? ALL : 1;
  }

  private ArrivalMark afterAll() {
    return new ArrivalMark(lastOld, Long.MAX_VALUE, since);
  }

  /** Returns what a partition has finished, as far as that is known without reading it. */
  private ArrivalMark known(Cursor cursor) {
    return !isLatest(cursor) && bound(cursor) == ALL ? afterAll() : new ArrivalMark(0, 0, since);
  }

  /** Returns where a cursor continues, in a replay that began at an offset. */
  Seek seek(Cursor cursor, long firstOffset) {
    if (isLatest(cursor)) {
      // The offset in another broker's bookmark may lie beyond the old messages.
      Seek end = cursor.partition().arrivals().seek(afterAll());
      long offset = latest.offset();
      return offset < end.from() ? new Seek(cursor.partition().place(offset), offset) : end;
    }
    if (bound(cursor) > 0 && bound(cursor) != ALL) {
      searching.put(cursor, firstOffset);
    }
    return cursor.partition().arrivals().seek(known(cursor));
  }

  /** Returns whether a message is finished. It must see all messages of a cursor, in order. */
  boolean covers(Cursor cursor, long offset, long number) {
    Long next = searching.remove(cursor);
    if (number > lastOld) {
      return false;
    }
    if (next == null) {
      return isLatest(cursor) ? offset < latest.offset() : bound(cursor) == ALL;
    }
    if (number >= bound(cursor) || missed(cursor, next, offset) != Missed.NONE) {
      return false;
    }
    searching.put(cursor, Math.max(next, offset + 1));
    return true;
  }

  /** Judges a range of offsets at which a cursor has found no message. */
  Missed missed(Cursor cursor, long from, long to) {
    long first = isLatest(cursor) ? Math.max(from, latest.offset()) : from;
    Missed missed =
        first >= to ? Missed.NONE : cursor.partition().arrivals().missed(first, to, known(cursor));
    return missed == Missed.CERTAIN && searching.containsKey(cursor) ? Missed.POSSIBLE : missed;
  }
}
