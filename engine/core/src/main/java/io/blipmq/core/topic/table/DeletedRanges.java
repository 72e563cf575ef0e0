package io.blipmq.core.topic.table;

import io.blipmq.api.Message;
import io.blipmq.core.topic.BrokerTopic;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * A view of the offsets that XDEL has deleted in one topic. Each range is a row {@code <topic
 * serial>/<first offset in hexadecimal>} that holds its exclusive end. Any thread.
 */
public final class DeletedRanges {
  public static final String TABLE = "redis/deleted";

  /** From an offset (inclusive) to another (exclusive). */
  public record Range(long from, long to) {}

  private final String prefix;
  private final NavigableMap<String, Message> rows;

  public DeletedRanges(Table table, BrokerTopic topic) {
    this.prefix = topic.serial() + "/";
    this.rows = table.entries().subMap(prefix, false, prefix + Character.MAX_VALUE, false);
  }

  /** Returns the text with which its keys begin. */
  public String prefix() {
    return prefix;
  }

  /** Returns the key of the range that begins at an offset. */
  public String key(long offset) {
    return prefix + HexFormat.of().toHexDigits(offset);
  }

  public List<Range> all() {
    return rows.entrySet().stream().map(this::range).toList();
  }

  /** Returns the last range that begins at or before an offset. */
  public @Nullable Range atOrBefore(long offset) {
    Map.Entry<String, Message> row = offset < 0 ? null : rows.floorEntry(key(offset));
    return row == null ? null : range(row);
  }

  /** Returns whether all offsets of an inclusive range are deleted. */
  public boolean contains(long first, long last) {
    Range range = atOrBefore(first);
    return range != null && last < range.to();
  }

  private Range range(Map.Entry<String, Message> row) {
    String key = row.getKey();
    return new Range(
        HexFormat.fromHexDigitsToLong(key, prefix.length(), key.length()),
        Long.parseLong(row.getValue().text()));
  }
}
