package io.blipmq.cluster;

import io.blipmq.core.port.LogRecord;

/**
 * How far a journal has come in the cluster's log, as its records say: {@link LogRecord.Applied}
 * stands before those of each entry. One thread.
 *
 * <p>The position is in the journal itself, because a second file would have to be synced in the
 * right order. If a power cut leaves part of an entry, the rest is added when the entry comes
 * again.
 */
final class JournalPosition {
  private LogPosition before = LogPosition.NONE;
  private LogPosition entry = LogPosition.NONE;
  private int missing;
  private boolean empty = true;

  /** The next record of the journal. */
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

  /** The last entry that is there as a whole. */
  LogPosition whole() {
    return missing == 0 ? entry : before;
  }

  /** How many records of an entry are missing, which has so many. */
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
