package io.blipmq.core.timer;

import java.util.OptionalLong;

/**
 * Keeps a topic's deletion, which always runs a little late, from destroying messages that were
 * published after it was due. Such a publish either comes first and saves the topic, or is refused.
 * Any thread.
 */
public final class ScheduledDeletion {
  private final long dueMillis;
  private OptionalLong firstLate = OptionalLong.empty();
  private boolean begun;

  public ScheduledDeletion(long dueMillis) {
    this.dueMillis = dueMillis;
  }

  /** Returns the due time, in milliseconds since 1970. */
  public long dueMillis() {
    return dueMillis;
  }

  /** Notes a publish after the due time; returns false if the topic is already being deleted. */
  public synchronized boolean admitLate(long endOffset) {
    if (!begun && firstLate.isEmpty()) {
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
