package io.blipmq.core.access;

import io.blipmq.api.Message;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/** The messages just before an offset, for reading a partition backwards. Immutable once read. */
final class ListPage {
  /** How many offsets to read while the size of the messages is not known. */
  static final int FIRST_COUNT = 4;

  private static final long MAX_BYTES = 256 << 10;
  private static final int ENTRY_BYTES = 64;

  final NavigableMap<Long, Message> messages = new TreeMap<>();

  /** The page has every message from this offset (inclusive) to {@link #to} (exclusive). */
  long from;

  final long to;
  long bytes;

  private ListPage(long from, long to) {
    this.from = from;
    this.to = to;
  }

  /** Reads a range, and keeps as many of its last messages as fit. May block on the journal. */
  static ListPage read(Partition partition, long from, long to) {
    ListPage page = new ListPage(from, to);
    var ignored = MessageScan.run(partition, from, to, page::add);
    return page;
  }

  private boolean add(long offset, Message message) {
    messages.put(offset, message);
    bytes += message.memoryBytes() + ENTRY_BYTES;
    while (bytes > MAX_BYTES && messages.size() > 1) {
      var first = Objects.requireNonNull(messages.pollFirstEntry());
      bytes -= first.getValue().memoryBytes() + ENTRY_BYTES;
      from = first.getKey() + 1;
    }
    return true;
  }

  boolean covers(long offset) {
    return offset >= from && offset < to;
  }

  /** Estimates from this page's message sizes how many offsets the next page should cover. */
  long nextCount() {
    long count = to - from;
    return Math.clamp(count * MAX_BYTES / Math.max(1, bytes), 1, 8 * count);
  }
}
