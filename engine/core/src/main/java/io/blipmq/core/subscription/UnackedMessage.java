package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.core.attempt.AttemptTable;
import io.blipmq.core.attempt.AttemptTimes;
import io.blipmq.core.attempt.Attempts;
import io.blipmq.core.attempt.Holder;
import io.blipmq.core.flight.MessageEntry;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entry of a message, with its cursor and its consumer; fires when its retry backoff is over.
 * Guarded by the subscription's lock.
 */
public final class UnackedMessage extends MessageEntry {

  public final Cursor cursor;

  /** Whether the journal says that an embedded consumer is running the message. */
  boolean running;

  /** Whether the timer for its backoff is set. */
  boolean timed;

  /** The consumer that holds the message, or held it last. */
  public @Nullable ConsumerState consumer;

  /** The state that the holder's {@link ConsumerRole} keeps for this delivery, such as a lease. */
  public @Nullable Object attachment;

  UnackedMessage(Cursor cursor, long offset, Message message, long deadlineNanos) {
    super(offset, message, deadlineNanos);
    this.cursor = cursor;
  }

  /** Stores that nobody holds the message, and how long it waits, if its group stores attempts. */
  void storeWait(long waitNanos) {
    if (cursor.subscription.attempts() != null) {
      attempts().deliveries = attempt;
      cursor.requireAttempts().store(attempts(), waitNanos);
    }
  }

  /** Records this delivery; see {@link AttemptTable#delivered}. */
  boolean storeDelivery(@Nullable Holder holder) {
    Attempts counts = history == null ? new Attempts(offset) : history;
    counts.deliveries = attempt;
    return cursor.requireAttempts().delivered(counts, holder);
  }

  /** Notes that the last delivery has ended, if it was a lease. {@link #storeWait} follows. */
  void leaseEnded(boolean expired) {
    if (Objects.requireNonNull(consumer).role.owner() != null) {
      attempts().leaseEnded(expired);
    }
  }

  /** Measures the attempt that has just succeeded or failed. */
  void attemptEnded() {
    AttemptTimes times = cursor.subscription.times;
    if (times != null && times.ended(sinceNanos, 1)) {
      times.measure(message, sinceNanos, attempt == 1, 1);
    }
  }

  @Override
  protected @Nullable Object holder() {
    return consumer;
  }

  @Override
  protected void fire() {
    cursor.subscription.lock.run(() -> cursor.redeliveries.backoffOver(this));
  }
}
