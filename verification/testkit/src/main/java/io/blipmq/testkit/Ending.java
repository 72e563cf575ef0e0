package io.blipmq.testkit;

/** How a broker ended. */
public enum Ending {
  /** The broker was closed, and stored everything. */
  CLOSED,
  /** The broker's process was killed; written data survives. */
  PROCESS,
  /** The power failed; only synced data survives. */
  POWER
}
