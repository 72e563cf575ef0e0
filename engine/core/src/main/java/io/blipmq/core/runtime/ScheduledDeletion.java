package io.blipmq.core.runtime;

import io.blipmq.api.internal.GuardedBy;
import java.util.OptionalLong;

/**
 * Keeps a topic's deletion, which always runs a little late, from destroying messages that were
 * published after it was due. Such a publish either comes first and saves the topic, or is refused.
 * Any thread.
 */
public final class ScheduledDeletion {
  private final long dueMillis;
  private final Runnable forget;

  @GuardedBy("this")
  private OptionalLong firstLate = OptionalLong.empty();

  @GuardedBy("this")
  private boolean begun;

  /**
   * Creates a deletion that has not begun.
   *
   * @param forget journals its cancellation ahead of every late publish; runs under this object's
   *     lock, so it must not take a lock that is held around {@link #begin}
   */
  public ScheduledDeletion(long dueMillis, Runnable forget) {
    this.forget = forget;
    this.dueMillis = dueMillis;
  }

  /** Returns the due time, in milliseconds since 1970. */
  public long dueMillis() {
    return dueMillis;
  }

  /** Notes a publish after the due time; returns false if the topic is already being deleted. */
  public synchronized boolean admitLate(long endOffset) {
    if (!begun && firstLate.isEmpty()) {
      forget.run();
      firstLate = OptionalLong.of(endOffset);
    }
    return !begun;
  }

  /** Returns the first offset that must remain. If there is none, later publishes are refused. */
  public synchronized OptionalLong begin() {
    begun = firstLate.isEmpty();
    return firstLate;
  }

  /** Accepts publishes again, after a deletion that has failed. */
  public synchronized void abort() {
    begun = false;
  }
}
