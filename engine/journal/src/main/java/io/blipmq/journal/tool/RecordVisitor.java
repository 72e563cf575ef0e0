package io.blipmq.journal.tool;

import io.blipmq.journal.segment.Finding;

/** Receives records, in order. */
public interface RecordVisitor {
  /** Receives a record; returns false to stop. */
  boolean record(FoundRecord record, Names names);

  /** Receives an unreadable range, unless it is a torn tail. */
  void damage(Finding finding);
}
