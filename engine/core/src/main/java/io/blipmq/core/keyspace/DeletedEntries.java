package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.table.DeletedRanges;
import io.blipmq.core.topic.table.DeletedRanges.Range;
import io.blipmq.core.topic.table.Table;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The offsets that XDEL has hidden in one stream, as ranges in a table. Any thread may query them;
 * changes and counts need the stream's lock.
 *
 * <p>The row {@code <topic serial>/} has the topic's name and the greatest deleted ID. The others
 * are {@link DeletedRanges}. When two ranges merge, the merged one is written first, so neither a
 * reader nor a crash loses anything.
 */
final class DeletedEntries {

  static final int MAX_RANGES = 100_000;

  private static final String MAX_ID = "max-id";

  private final Table table;
  private final String topic;
  private final String prefix;
  private final DeletedRanges rows;
  private volatile int ranges;
  private long offsets;
  private volatile StreamId maxId = StreamId.MIN;

  DeletedEntries(Table table, BrokerTopic topic) {
    this.table = table;
    this.topic = topic.name();
    this.rows = new DeletedRanges(table, topic);
    this.prefix = rows.prefix();
    Message head = table.get(prefix);
    if (head != null) {
      maxId =
          Objects.requireNonNull(StreamId.parseOrNull(head.headers().get(MAX_ID).orElseThrow(), 0));
    }
    long end = 0;
    for (Range range : all()) {
      if (range.from() < end) {
        table.remove(rows.key(range.from()), Table.NOBODY);
      } else {
        counted(range, 1);
        end = range.to();
      }
    }
  }

  /** Removes the rows of topics that no longer exist. */
  static void removeOrphans(Table table, ToLongFunction<String> topicSerial) {
    String live = null;
    for (Map.Entry<String, Message> row : table.entries().entrySet()) {
      String key = row.getKey();
      if (key.endsWith("/") && key.equals(topicSerial.applyAsLong(row.getValue().text()) + "/")) {
        live = key;
      } else if (live == null || !key.startsWith(live)) {
        table.remove(key, Table.NOBODY);
      }
    }
  }

  StreamId maxId() {
    return maxId;
  }

  List<Range> all() {
    return rows.all();
  }

  /** Returns the range that contains an offset; null if the offset is not deleted. */
  @Nullable Range around(long offset) {
    Range range = atOrBefore(offset);
    return range != null && offset < range.to() ? range : null;
  }

  /** The last range that begins at or before an offset. */
  @Nullable Range atOrBefore(long offset) {
    return ranges == 0 ? null : rows.atOrBefore(offset);
  }

  /**
   * Counts the deleted offsets from this one on. Takes time in proportion to the ranges before it.
   */
  long countFrom(long offset) {
    long count = offsets;
    for (Range range = atOrBefore(offset); range != null; range = atOrBefore(range.from() - 1)) {
      count -= Math.min(offset, range.to()) - range.from();
    }
    return count;
  }

  /**
   * Hides an offset that is not hidden yet.
   *
   * @throws BlipException.QueueFull if there is no room for another range
   */
  void add(long offset) {
    Range before = around(offset - 1);
    Range after = around(offset + 1);
    if (before == null && after == null && ranges >= MAX_RANGES) {
      throw new BlipException.QueueFull(
          "XDEL has left " + MAX_RANGES + " gaps in stream " + topic + "; trim it with XTRIM");
    }
    if (table.get(prefix) == null) {
      record(maxId, Table.NOBODY);
    }
    var joined =
        new Range(before == null ? offset : before.from(), after == null ? offset + 1 : after.to());
    table.put(rows.key(joined.from()), Message.of(Long.toString(joined.to())), Table.NOBODY);
    counted(joined, 1);
    if (before != null) {
      counted(before, -1);
    }
    if (after != null) {
      remove(after);
    }
  }

  /** Records a deleted ID. The listener runs when the journal has it and all earlier changes. */
  void record(StreamId id, MessageLog.AppendListener recorded) {
    StreamId max = id.isAfter(maxId) ? id : maxId;
    table.put(prefix, Message.builder(topic).header(MAX_ID, max.toString()).build(), recorded);
    maxId = max;
  }

  /** Forgets the ranges that end at or before an offset. */
  void forgetBefore(long offset) {
    for (Range range = atOrBefore(offset); range != null; range = atOrBefore(range.from() - 1)) {
      if (range.to() <= offset) {
        remove(range);
      }
    }
  }

  /** Removes all rows; the topic is gone. */
  void clear() {
    forgetBefore(Long.MAX_VALUE);
    table.remove(prefix, Table.NOBODY);
  }

  private void remove(Range range) {
    table.remove(rows.key(range.from()), Table.NOBODY);
    counted(range, -1);
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // written under the stream's lock
  private void counted(Range range, int sign) {
    ranges += sign;
    offsets += sign * (range.to() - range.from());
  }
}
