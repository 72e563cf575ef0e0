package io.blipmq.core.topic;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.internal.GuardedBy;

/** Counts the delayed messages of one topic. Any thread. */
final class DelayedCount {
  /** The messages that wait for their due time, and those whose publish is not confirmed yet. */
  @GuardedBy("this")
  private int waiting;

  @GuardedBy("this")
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

  /** Counts a publish that has begun. */
  synchronized void begin() {
    underWay++;
  }

  private synchronized void end() {
    underWay--;
  }

  /** Returns a listener that counts the publish as finished, and forwards its outcome. */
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
