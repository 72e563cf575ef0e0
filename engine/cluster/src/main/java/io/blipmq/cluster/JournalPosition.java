package io.blipmq.cluster;

import io.blipmq.core.port.LogRecord;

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

  /** Advances over the journal's next record. */
  void see(LogRecord record) {
    empty = false;
    if (record instanceof LogRecord.Applied applied) {
      if (applied.index() != entry.index()) {
        before = entry;
        entry = new LogPosition(applied.term(), applied.index());
      }
      missing = applied.count();
    } else if (missing > 0) {
      missing--;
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
}
