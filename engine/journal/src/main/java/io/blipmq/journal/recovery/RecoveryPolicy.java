package io.blipmq.journal.recovery;

/** How recovery handles damage other than a torn tail (an incomplete last write). */
public enum RecoveryPolicy {
  /** Saves the damaged range to a file, starts without it, and reports the loss. */
  SALVAGE,
  /** Refuses to start. */
  STRICT
}
