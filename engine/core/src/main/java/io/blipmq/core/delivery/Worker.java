package io.blipmq.core.delivery;

import io.blipmq.api.internal.GuardedBy;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The consumers that die together: those of one connection, or those of a program with an embedded
 * broker. A worker has at most one suspect at a time, in all its groups; see {@link Isolation}. Any
 * thread.
 */
public final class Worker {
  private final boolean embedded;

  @GuardedBy("this")
  private final Set<Isolation> waiting = new HashSet<>();

  @GuardedBy("this")
  private boolean hasSuspect;

  private volatile boolean lost;

  private Worker(boolean embedded) {
    this.embedded = embedded;
  }

  /** Returns a worker that ends with its connection. */
  public static Worker remote() {
    return new Worker(false);
  }

  /** Returns a worker that takes the broker with it when it dies. */
  public static Worker embedded() {
    return new Worker(true);
  }

  /** Marks the worker as lost: it vanished without closing. Call before its consumers close. */
  public void lose() {
    lost = true;
  }

  boolean isLost() {
    return lost;
  }

  boolean isEmbedded() {
    return embedded;
  }

  /**
   * Returns whether a consumer may take a suspect. If the worker already holds one, the consumer is
   * signalled when that one is gone.
   */
  synchronized boolean admitSuspect(Isolation consumer) {
    if (hasSuspect) {
      waiting.add(consumer);
      return false;
    }
    hasSuspect = true;
    return true;
  }

  /** Notes that the worker no longer holds a suspect; returns the consumers to signal. */
  synchronized List<Isolation> suspectLeft() {
    hasSuspect = false;
    List<Isolation> all = List.copyOf(waiting);
    waiting.clear();
    return all;
  }

  synchronized void forget(Isolation consumer) {
    waiting.remove(consumer);
  }
}
