package io.blipmq.journal.tool;

/** Sees records, in order. */
public interface RecordVisitor {
  /** A record; false ends the reading. */
  boolean record(FoundRecord record, Names names);

  /** Bytes on the way that cannot be read; not those of a torn tail. */
  void damage(DamagedStretch stretch);
}
