package io.blipmq.journal.recovery;

/** What a start does about damage that is no torn tail. */
public enum RecoveryPolicy {
  /** Sets the damaged stretch aside as a file, starts without it, and says what is lost. */
  SALVAGE,
  /** Does not start. */
  STRICT
}
