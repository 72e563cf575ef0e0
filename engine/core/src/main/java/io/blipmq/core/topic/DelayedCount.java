package io.blipmq.core.topic;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;

/** Counts the delayed messages of one topic. Any thread. */
final class DelayedCount {
  /** Those that wait for their time, and those whose publish has not been answered yet. */
  private int waiting;

  private int underWay;

  synchronized void add(int messages) {
    waiting += messages;
  }

  synchronized int waiting() {
    return waiting;
  }

  synchronized boolean isNone() {
    return waiting == 0 && underWay == 0;
  }

  /** A publish has begun. */
  synchronized void begin() {
    underWay++;
  }

  private synchronized void end() {
    underWay--;
  }

  /** Returns a listener that ends the publish, and passes its answer on. */
  PublishListener ending(PublishListener listener) {
    return new PublishListener() {
      @Override
      public void confirmed(int partition, long firstOffset, int count, Durability durability) {
        end();
        listener.confirmed(partition, firstOffset, count, durability);
      }

      @Override
      public void refused(ErrorCode code, String message) {
        end();
        listener.refused(code, message);
      }
    };
  }
}
