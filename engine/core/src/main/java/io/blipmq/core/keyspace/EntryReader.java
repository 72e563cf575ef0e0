package io.blipmq.core.keyspace;

import io.blipmq.api.Message;
import io.blipmq.core.access.TopicLog;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.table.DeletedRanges.Range;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds and reads the entries of a stream without consuming them. Any thread, without a lock. On a
 * virtual thread it waits for the journal; on any other it throws {@link TopicLog.NotInMemory}
 * instead.
 */
public final class EntryReader {
  /** The time in the IDs of messages that the topic had before it became a stream. */
  private static final long UNSTAMPED_MILLIS = 1;

  private static final int MAX_STRETCH = 4_096;

  final TopicLog log;
  final DeletedEntries deleted;

  EntryReader(TopicLog log, DeletedEntries deleted) {
    this.log = log;
    this.deleted = deleted;
  }

  /** Returns the oldest offset that can be read. */
  public long first() {
    return log.first();
  }

  public long end() {
    return log.end();
  }

  /** Returns the first offset that counts as added. A former list's purged values do not count. */
  public long origin() {
    return log.purged() >= log.stampedFrom()
        ? log.stampedFrom()
        : log.topic().created().firstOffset();
  }

  /** Returns the time in the newest ID. */
  public long lastStampMillis() {
    return log.lastStampMillis();
  }

  /** Returns the greatest ID that has been deleted; 0-0 if there is none. */
  public StreamId maxDeletedId() {
    return deleted.maxId();
  }

  /** Notes that these entries have been read, so that the history may drop them first. */
  public void markRead(List<Entry> entries) {
    log.markRead(entries.getFirst().offset(), entries.getLast().offset() + 1);
  }

  /** See {@link TopicLog#watch}. */
  public Runnable watch(long offset, Runnable arrived) {
    return log.watch(offset, arrived);
  }

  StreamId id(long offset, Message message) {
    boolean stamped = offset >= log.stampedFrom();
    return new StreamId(stamped ? message.createdMillis() : UNSTAMPED_MILLIS, offset);
  }

  /**
   * Returns the ID of the last message before an offset, even if it is gone; 0-0 if there never was
   * one.
   */
  public StreamId lastIdBefore(long end) {
    if (end <= origin()) {
      return StreamId.MIN;
    }
    StreamId id = firstId(end - 1, end);
    if (id != null) {
      return id;
    }
    if (end <= log.stampedFrom()) {
      return new StreamId(UNSTAMPED_MILLIS, end - 1);
    }
    return end == end() ? new StreamId(log.lastStampMillis(), end - 1) : StreamId.MIN;
  }

  /** Whether the stream has a message with that ID, deleted or not. */
  boolean has(StreamId id) {
    long offset = id.sequence();
    return offset >= 0 && offset < end() && id.equals(firstId(offset, offset + 1));
  }

  /** Returns the first offset whose ID is greater than this one. */
  public long after(StreamId id) {
    return atOrAfter(id.next());
  }

  /** Returns the first offset whose ID is at least this one. */
  public long atOrAfter(StreamId id) {
    long high = end();
    long low = Math.min(first(), high);
    long stamped = Math.clamp(log.stampedFrom(), low, high);
    if (id.millis() == 0) {
      return low;
    }
    if (id.millis() == UNSTAMPED_MILLIS) {
      return id.sequence() < 0 ? stamped : Math.clamp(id.sequence(), low, stamped);
    }
    if (id.isAfter(new StreamId(log.lastStampMillis(), Math.max(0, high - 1)))) {
      return high;
    }
    // Most IDs name an entry or its successor, so try those before searching.
    for (int back = 1; back >= 0; back--) {
      long offset = id.sequence() - back;
      if (offset >= stamped && offset < high && has(new StreamId(id.millis(), offset))) {
        return id.sequence();
      }
    }
    return search(id, stamped, high);
  }

  /**
   * Shortens a range of entries with lower IDs than this one, so that it holds none that is newer
   * than the ID's time. The IDs of unstamped messages have no time, so their creation times decide,
   * unless a stamped entry proves that they are older.
   */
  long endOfOlder(StreamId id, long from, long to) {
    if (from >= to || id.millis() == UNSTAMPED_MILLIS || to > log.stampedFrom() || has(id)) {
      return to;
    }
    long[] end = {from};
    log.scan(
        from,
        to,
        (offset, message) -> {
          boolean older = id.isAfter(new StreamId(message.createdMillis(), offset));
          end[0] = older ? offset + 1 : offset;
          return older;
        });
    return end[0];
  }

  private long search(StreamId id, long from, long to) {
    long low = from;
    long high = to;
    // The first probe is at the start, where IDs of trimmed entries end up.
    for (long probe = low; low < high; probe = (low + high) >>> 1) {
      StreamId found = firstId(probe, high);
      if (found != null && id.isAfter(found)) {
        low = found.sequence() + 1;
      } else {
        high = probe;
      }
    }
    return low;
  }

  private @Nullable StreamId firstId(long from, long to) {
    List<StreamId> found = new ArrayList<>(1);
    MessageScan.Visitor first = (offset, message) -> !found.add(id(offset, message));
    log.scan(from, from + 1, first);
    if (found.isEmpty()) {
      log.scan(from + 1, to, first);
    }
    return found.isEmpty() ? null : found.getFirst();
  }

  /**
   * The first entries between two offsets, until the budget is full.
   *
   * @param resent whether to include dead letters that were resent to one group
   */
  public List<Entry> forwards(long from, long to, long count, ReplyBudget budget, boolean resent) {
    List<Entry> entries = new ArrayList<>();
    Range hidden = deleted.around(from);
    if (!budget.isFull()) {
      log.scan(
          hidden == null ? from : hidden.to(),
          to,
          (offset, message) -> {
            if (isShown(offset, message)
                && (resent || message.headers().getOrNull(Publication.ONLY_FOR) == null)) {
              entries.add(new Entry(id(offset, message), message));
              budget.add(message.memoryBytes());
            }
            return entries.size() < count && !budget.isFull();
          });
    }
    return entries;
  }

  /** The last entries between two offsets, newest first; incomplete if the budget is full. */
  public List<Entry> backwards(long from, long to, long count, ReplyBudget budget) {
    List<Entry> entries = new ArrayList<>();
    long stretch = Math.min(count, MAX_STRETCH);
    for (long end = to; end > from && entries.size() < count && !budget.isFull(); ) {
      Range hidden = deleted.around(end - 1);
      end = hidden == null ? end : hidden.from();
      long start = Math.max(from, end - stretch);
      long wanted = count - entries.size();
      ArrayDeque<Entry> last = new ArrayDeque<>();
      log.scan(
          start,
          end,
          (offset, message) -> {
            if (isShown(offset, message)) {
              last.addFirst(new Entry(id(offset, message), message));
              budget.add(message.memoryBytes());
              budget.add(last.size() > wanted ? -last.removeLast().memoryBytes() : 0);
            }
            // A single entry always fits in the reply, so keep searching for it.
            return count == 1 || !budget.isFull();
          });
      entries.addAll(last);
      stretch = last.isEmpty() ? 2 * stretch : Math.min(count - entries.size(), MAX_STRETCH);
      end = start;
    }
    return entries;
  }

  private boolean isShown(long offset, Message message) {
    return deleted.around(offset) == null
        && message.referenceOrNull() == null
        && !log.topic().isExpired(message);
  }
}
