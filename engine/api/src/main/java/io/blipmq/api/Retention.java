package io.blipmq.api;

import java.time.Duration;

/**
 * Limits on how much each partition of a topic keeps. Every limit is optional. A message is removed
 * as soon as any limit requires it, even if a subscription has not yet received it; but see {@link
 * WhenFull}.
 *
 * @param messages the maximum number of messages, or 0 for no limit
 * @param bytes the maximum size in bytes, or 0 for no limit
 * @param age the maximum age of a message, or zero for no limit
 */
public record Retention(long messages, long bytes, Duration age) {
  public Retention {
    if (messages < 0 || bytes < 0 || age.isNegative()) {
      throw new BlipException.InvalidRequest(
          "retention of "
              + messages
              + " messages, "
              + bytes
              + " bytes, "
              + Units.text(age)
              + "; use 0 or more");
    }
  }

  /**
   * Returns a retention without any limit. The broker's memory and journal limits still apply. To
   * get the broker's default retention instead, use {@link TopicOptions#withDefaultRetention}.
   */
  public static Retention unlimited() {
    return new Retention(0, 0, Duration.ZERO);
  }

  /** Returns a retention that keeps at most the given number of messages. */
  public static Retention ofMessages(long messages) {
    return new Retention(messages, 0, Duration.ZERO);
  }
}
