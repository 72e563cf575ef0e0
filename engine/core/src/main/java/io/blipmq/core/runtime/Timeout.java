package io.blipmq.core.runtime;

import org.jspecify.annotations.Nullable;

/**
 * A task that runs at a given time. The object itself is the wheel's list node, so scheduling
 * allocates nothing; its links belong to the wheel and are guarded by the wheel's lock. It can be
 * scheduled again once it has fired or was cancelled.
 */
public abstract class Timeout {
  long tick;
  @Nullable Timeout previous;
  @Nullable Timeout next;
  boolean scheduled;

  /**
   * Called when the time has come, on the thread that advances the wheel. Must not block. If it
   * throws, it is called again a second later.
   */
  protected abstract void fire();

  /** Returns whether {@link #fire} leaves nothing half done if it runs out of memory. */
  protected boolean survivesShortage() {
    return false;
  }
}
