package io.blipmq.core.port;

import java.util.List;

/** How a message ended in a subscription. The journal stores the {@link #code}. */
public enum Outcome {
  /** It was delivered, and acknowledged or committed if its QoS requires that. */
  ACKNOWLEDGED(0),
  /** Its TTL was over. */
  EXPIRED(1),
  /** The overflow policy dropped it, because the backlog had reached its capacity. */
  CAPACITY(2),
  /** The topic's retention deleted it first. */
  RETENTION(3),
  /** It was not journaled, and was evicted from memory. */
  MEMORY(4),
  /** The log could not read it any more. */
  DAMAGE(5),
  /** A consumer has rejected it. */
  REJECTED(6),
  /** It has used up its attempts. */
  RETRIES(7),
  /** The filter did not let it through, or it was for another group. */
  FILTERED(8),
  /** The subscription started at a later offset. */
  BEFORE_START(9),
  /** A seek moved the subscription past it. */
  SKIPPED(10),
  /** Its topic was purged. */
  PURGED(11),
  /** A client deleted it, for example from a list or a stream. */
  DISCARDED(12),
  /** It ended under a release that did not record outcomes. */
  UNRECORDED(13),
  /** The outcome is no longer known. */
  FORGOTTEN(14),
  /** A client canceled it. */
  CANCELED(15);

  private static final List<Outcome> ALL = List.of(values());

  private final int code;

  Outcome(int code) {
    this.code = code;
  }

  /** Returns the stored number, from 0 to 15. */
  public int code() {
    return code;
  }

  /** Returns the outcome with a stored number; throws if there is none. */
  public static Outcome of(int code) {
    for (Outcome outcome : ALL) {
      if (outcome.code == code) {
        return outcome;
      }
    }
    throw new IllegalArgumentException("unknown outcome " + code);
  }

  /** Returns whether a delivery ended this way, as opposed to a message that was passed over. */
  public boolean endsDelivery() {
    return this == ACKNOWLEDGED || this == REJECTED || this == RETRIES;
  }
}
