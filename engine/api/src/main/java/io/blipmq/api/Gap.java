package io.blipmq.api;

import org.jspecify.annotations.Nullable;

/**
 * A notice that a subscriber without a group has missed messages, or may have. Instances are
 * immutable.
 *
 * @see SubscribeOptions#withGapListener
 */
public final class Gap {
  private final boolean certain;
  private final String reason;

  private Gap(boolean certain, String reason) {
    this.certain = certain;
    this.reason = reason;
  }

  /** Returns a gap in which at least one message of the subscribed topics was missed. */
  public static Gap certain(String reason) {
    return new Gap(true, reason);
  }

  /** Returns a gap in which messages may have been missed. */
  public static Gap possible(String reason) {
    return new Gap(false, reason);
  }

  /** Returns true if a message is known to be missing, and false if the broker cannot tell. */
  public boolean isCertain() {
    return certain;
  }

  /** Returns the cause, in words for a log. The wording may change between releases. */
  public String reason() {
    return reason;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Gap gap && certain == gap.certain && reason.equals(gap.reason);
  }

  @Override
  public int hashCode() {
    return 31 * reason.hashCode() + Boolean.hashCode(certain);
  }

  @Override
  public String toString() {
    return (certain ? "messages were missed: " : "messages may have been missed: ") + reason;
  }
}
