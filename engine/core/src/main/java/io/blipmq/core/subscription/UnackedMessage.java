package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.core.timer.Timeout;
import org.jspecify.annotations.Nullable;

/**
 * A message that a subscription has taken from the log and not settled yet; fires when its retry
 * backoff is over. Guarded by the subscription's lock.
 */
final class UnackedMessage extends Timeout {
  /** The state of an entry; see the diagram in the package's documentation. */
  enum State {
    /** A consumer holds the message. */
    IN_FLIGHT,
    /** The message waits for its backoff to end. */
    WAITING,
    /** The message goes to the next consumer that may take it. */
    PENDING,
    /** The message's dead letter is being stored. */
    DEAD,
    SETTLED
  }

  final Cursor cursor;
  final long offset;
  final Message message;
  final long deadlineNanos;
  State state = State.PENDING;

  /** Whether the message's memory has been charged to the budget. */
  boolean charged;

  /** How many times the message has been delivered. */
  int attempt;

  /** Whether the message was ever delivered, and so is among its cursor's unsettled messages. */
  boolean delivered;

  /** Whether the consumer returned it unstarted, so that its next delivery is not counted. */
  boolean released;

  /** Whether the consumer is working on the message; false while it is only prefetched. */
  boolean started;

  /** When the message was delivered, or when its consumer started on it. */
  long sinceNanos;

  /**
   * The failure history. Null until an attempt fails, the deadline is extended, or the delivery is
   * recorded in the journal.
   */
  @Nullable Attempts history;

  /** The consumer that holds the message, or held it last. */
  @Nullable ConsumerState consumer;

  /** The message's lease, while it is in flight with a {@link LeaseOwner}. */
  @Nullable Lease lease;

  /** The queue of unsettled messages with the same key; null if the message has none. */
  KeyLanes.@Nullable Lane lane;

  /** When the ack deadline is checked next, or when the backoff ends. */
  long ackDeadlineNanos;

  @Nullable UnackedMessage older;
  @Nullable UnackedMessage younger;

  UnackedMessage(Cursor cursor, long offset, Message message, long deadlineNanos) {
    this.cursor = cursor;
    this.offset = offset;
    this.message = message;
    this.deadlineNanos = deadlineNanos;
  }

  Attempts attempts() {
    if (history == null) {
      history = new Attempts();
    }
    return history;
  }

  int failures() {
    return history == null ? 0 : history.failures;
  }

  boolean isSuspect() {
    return history != null && history.isSuspect();
  }

  boolean expired(long nowNanos) {
    return deadlineNanos != 0 && nowNanos >= deadlineNanos;
  }

  @Override
  protected void fire() {
    cursor.backoffOver(this);
  }
}
