package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.port.Outcome;
import org.jspecify.annotations.Nullable;

/** The filter that a subscription applies to all its consumers. Guarded by its lock. */
final class GroupFilter {
  private final String pattern;
  private MessageFilter current;
  private long skipped;

  GroupFilter(String pattern, MessageFilter stored) {
    this.pattern = pattern;
    this.current = stored.on(pattern);
  }

  MessageFilter current() {
    return current;
  }

  boolean test(Message message) {
    return current.isEmpty() || current.test(message);
  }

  /** Counts a message that ends undelivered, if this filter is the reason. */
  void countIfRejected(Outcome outcome, @Nullable Message message) {
    // A dead letter that was resent to another group has the same outcome.
    if (outcome == Outcome.FILTERED && message != null && !test(message)) {
      skipped++;
    }
  }

  /** Returns how many messages this filter and earlier ones have skipped since the start. */
  long skipped() {
    return skipped;
  }

  /** Replaces the filter, whoever is attached. */
  void declare(MessageFilter declared) {
    current = declared.on(pattern);
  }
}
