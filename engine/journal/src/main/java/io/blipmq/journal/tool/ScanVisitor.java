package io.blipmq.journal.tool;

import io.blipmq.journal.segment.Finding;

/** Receives the contents of a segment, in order. */
public interface ScanVisitor {
  /** Receives a valid record; returns false to stop the scan. */
  boolean record(FoundRecord record);

  /** Receives an unreadable range. */
  void damage(Finding finding);
}
