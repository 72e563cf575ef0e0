package io.blipmq.api.internal;

/**
 * Thrown by a listener that is about to close its consumer. The delivery is neither acknowledged
 * nor retried, and returns to the group when the consumer closes, without counting as a failed
 * attempt. To keep the order of keys, the listener must throw this for all later deliveries too.
 */
public final class LeftUnsettledException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public LeftUnsettledException() {
    super("the consumer is about to be closed", null, false, false);
  }
}
