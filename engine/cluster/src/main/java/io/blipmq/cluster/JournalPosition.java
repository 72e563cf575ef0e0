package io.blipmq.cluster;

import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Tracks the journal's position in the Raft log, from the {@link LogRecord.Applied} that precedes
 * each entry's records. One thread.
 *
 * <p>The position is in the journal itself, because a second file would have to be synced in the
 * right order. If a power cut leaves part of an entry, the rest is added when the entry is applied
 * again.
 */
final class JournalPosition {
  private LogPosition before = LogPosition.NONE;
  private LogPosition entry = LogPosition.NONE;
  private int missing;
  private boolean empty = true;
  private boolean unannounced;

  /** The records since the last announcement, as far as it covers them. */
  private final List<LogRecord> announced = new ArrayList<>();

  /** Advances over the journal's next record. */
  void see(LogRecord record) {
    empty = false;
    if (record instanceof LogRecord.Applied applied) {
      if (applied.index() != entry.index()) {
        before = entry;
        entry = new LogPosition(applied.term(), applied.index());
      }
      missing = applied.count();
      unannounced = false;
      announced.clear();
    } else if (missing > 0) {
      missing--;
      announced.add(record);
    } else {
      unannounced = true;
    }
  }

  /** Returns the last entry that the journal has completely. */
  LogPosition whole() {
    return missing == 0 ? entry : before;
  }

  /** Returns how many of an entry's {@code records} the journal lacks. */
  int missing(LogPosition at, int records) {
    if (at.index() == entry.index()) {
      return missing;
    }
    return at.index() < entry.index() ? 0 : records;
  }

  boolean isEmpty() {
    return empty;
  }

  /** Returns the last entry of which the journal has any part. */
  LogPosition last() {
    return entry;
  }

  /** Returns whether the last record belongs to no entry, so that a single broker wrote it. */
  boolean endsUnannounced() {
    return unannounced;
  }

  /** Returns whether the last records are those that the {@link #last} entry has there. */
  boolean endsWithPartOf(List<LogRecord> records) {
    int end = records.size() - missing;
    int start = end - announced.size();
    return start >= 0
        && IntStream.range(start, end)
            .allMatch(i -> essence(records.get(i)).equals(essence(announced.get(i - start))));
  }

  /** Leaves out the details that an earlier release may have dropped when it stored the record. */
  private static Object essence(LogRecord record) {
    return switch (record) {
      case LogRecord.Publish publish ->
          List.of(
              publish.topic(),
              publish.partition(),
              publish.messages().stream().map(Message::buffer).toList());
      case LogRecord.TopicCreated created -> created.name();
      default -> record.getClass();
    };
  }
}
