package io.blipmq.core.topic;

import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;

/** Reports the outcome of a batch to each of its publishes, with that publish's own offsets. */
public final class Listeners implements PublishListener {
  private final PublishListener[] listeners;
  private final int[] ends;

  /** For each listener, {@code ends} has the index after its last message. */
  public Listeners(PublishListener[] listeners, int[] ends) {
    this.listeners = listeners;
    this.ends = ends;
  }

  PublishListener get(int publish) {
    return listeners[publish];
  }

  /** Returns other listeners for the same publishes. */
  Listeners with(PublishListener[] others) {
    return new Listeners(others, ends);
  }

  @Override
  public void placed(long firstOffset, int count) {
    int start = 0;
    for (int i = 0; i < listeners.length; i++) {
      listeners[i].placed(firstOffset + start, ends[i] - start);
      start = ends[i];
    }
  }

  @Override
  public void stamped(long millis) {
    for (PublishListener listener : listeners) {
      listener.stamped(millis);
    }
  }

  @Override
  public void confirmed(int partition, long firstOffset, int count, Durability durability) {
    int start = 0;
    for (int i = 0; i < listeners.length; i++) {
      long offset = firstOffset == Confirmation.UNKNOWN_OFFSET ? firstOffset : firstOffset + start;
      listeners[i].confirmed(partition, offset, ends[i] - start, durability);
      start = ends[i];
    }
  }

  @Override
  public void refused(ErrorCode code, String message) {
    for (PublishListener listener : listeners) {
      listener.refused(code, message);
    }
  }
}
