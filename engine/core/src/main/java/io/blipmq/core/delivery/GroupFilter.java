package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.port.Outcome;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The filter that a subscription applies: the declared one, or that of its first consumer. Guarded
 * by the subscription's lock.
 */
final class GroupFilter {
  private MessageFilter current;
  private MessageFilter.@Nullable Mismatch mismatch;

  /** Whether the only consumers are restored lease owners, whose filters were not stored. */
  private boolean unclaimed;

  private long skipped;

  GroupFilter(MessageFilter stored) {
    this.current = stored;
  }

  MessageFilter current() {
    return current;
  }

  /** Returns the latest request for a different filter. */
  Optional<MessageFilter.Mismatch> mismatch() {
    return Optional.ofNullable(mismatch);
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
    current = declared;
    mismatch = null;
  }

  /** Notes a new consumer's filter, which applies if it is the {@code first} consumer. */
  void request(MessageFilter requested, boolean first, long nowNanos) {
    boolean applies = first || (unclaimed && !requested.isEmpty());
    unclaimed = false;
    if (!requested.isSameAs(current)) {
      mismatch =
          new MessageFilter.Mismatch(current.describe(), requested.describe(), applies, nowNanos);
      current = applies ? requested : current;
    }
  }

  /** Notes that a lease owner from before a restart has attached. */
  void restored(boolean first) {
    unclaimed |= first;
  }

  /** Notes that a lease owner takes new messages, and so relies on the filter. */
  void claim() {
    unclaimed = false;
  }
}
