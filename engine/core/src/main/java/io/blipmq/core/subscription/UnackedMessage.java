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
    /** A consumer has it. */
    IN_FLIGHT,
    /** It waits for its backoff to end. */
    WAITING,
    /** It goes to the next consumer that may take it. */
    PENDING,
    /** On its way to the dead-letter topic. */
    DEAD,
    SETTLED
  }

  final Cursor cursor;
  final long offset;
  final Message message;
  final long deadlineNanos;
  State state = State.PENDING;

  /** Whether its memory counts towards the limit. */
  boolean charged;

  /** How often it was delivered. */
  int attempt;

  /** Whether it was ever delivered, and so is among its cursor's unsettled messages. */
  boolean delivered;

  /** Whether its consumer gave it back untouched, so that the next delivery is not a new one. */
  boolean released;

  /** Whether its consumer is working on it; false while it waits in the consumer's buffer. */
  boolean started;

  /** When it was delivered, or when its consumer started on it. */
  long sinceNanos;

  /** Null until an attempt fails, its deadline is extended, or it is recorded in the journal. */
  @Nullable Attempts history;

  /** The consumer that has it, or had it last. */
  @Nullable ConsumerState consumer;

  /** Its lease, while it is in flight with a {@link LeaseOwner}. */
  @Nullable Lease lease;

  /** The lane of its key, if it has one. */
  KeyLanes.@Nullable Lane lane;

  /** When its ack deadline is checked next, or when its backoff is over. */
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
