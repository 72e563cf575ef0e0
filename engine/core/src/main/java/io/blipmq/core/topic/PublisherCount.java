package io.blipmq.core.topic;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

/**
 * Counts a topic's publishers: connections, which report when they start and stop, and the
 * embedding program, which counts as one. Any thread.
 *
 * <p>Topic handles and threads cannot be counted, because they are never closed. Counting recent
 * publishers would cost every message a clock reading, and the rates show that already.
 */
public final class PublisherCount {
  private static final AtomicIntegerFieldUpdater<PublisherCount> CONNECTIONS =
      AtomicIntegerFieldUpdater.newUpdater(PublisherCount.class, "connections");

  private final int topic;
  private volatile int connections;
  private volatile boolean program;

  PublisherCount(int topic) {
    this.topic = topic;
  }

  /** Returns the topic's id. */
  public int topic() {
    return topic;
  }

  /** Counts a connection that has begun to publish. */
  public void came() {
    CONNECTIONS.incrementAndGet(this);
  }

  /** Stops counting a connection that has closed or publishes elsewhere. */
  public void left() {
    CONNECTIONS.decrementAndGet(this);
  }

  /** Counts the embedding program. */
  public void program() {
    // Every publish by name comes here, and a volatile write would cost it a fence.
    if (!program) {
      program = true;
    }
  }

  public int count() {
    return connections + (program ? 1 : 0);
  }
}
