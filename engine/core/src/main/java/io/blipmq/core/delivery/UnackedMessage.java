package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.attempt.AttemptTable;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.delivery.attempt.Failure;
import io.blipmq.core.delivery.attempt.Holder;
import io.blipmq.core.delivery.status.AttemptTimes;
import io.blipmq.core.runtime.Timeout;
import java.util.Comparator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entry of a message that a subscription has read and not settled; fires when its backoff is
 * over. Guarded by the subscription's lock.
 */
final class UnackedMessage extends Timeout {

  static final Comparator<UnackedMessage> BY_OFFSET = (a, b) -> Long.compare(a.offset, b.offset);

  final Cursor cursor;
  final long offset;

  final Message message;

  /** When the TTL ends, on the monotonic clock; 0 if there is none. */
  long deadlineNanos;

  /** Written only by {@link UnackedMessages#move}. */
  EntryState state;

  /** Whether the message's memory has been charged to the budget. */
  boolean charged;

  /** Whether that charge includes a lane. The order of its group may change meanwhile. */
  boolean chargedForLane;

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

  /** Null until the message comes back from a consumer. */
  @Nullable Attempts history;

  /** The last error, on a broker without a journal. */
  @Nullable Failure failure;

  /** The end of the extension that a consumer asked for, on the monotonic clock; null if none. */
  @Nullable Long extendedToNanos;

  /** Whether it is a suspect that has waited for an idle worker since {@link #sinceNanos}. */
  boolean setAside;

  /** The queue of unsettled messages with the same key; null if the message has none. */
  KeyLanes.@Nullable Lane lane;

  /** When the ack deadline is checked next, or when the backoff ends. */
  long ackDeadlineNanos;

  /** Whether the journal says that an embedded consumer is running the message. */
  boolean running;

  /** The consumer that holds the message, or held it last. */
  @Nullable ConsumerState consumer;

  /** Null unless a lease owner has the message in flight. */
  @Nullable Lease lease;

  @Nullable UnackedMessage older;

  @Nullable UnackedMessage younger;

  UnackedMessage(Cursor cursor, long offset, Message message, long deadlineNanos) {
    this.cursor = cursor;
    this.offset = offset;
    this.message = message;
    this.deadlineNanos = deadlineNanos;
    this.state = EntryState.UNQUEUED;
  }

  /** Creates the entry of a message in a run, which was delivered once and is charged already. */
  UnackedMessage(Cursor cursor, long offset, Message message, ConsumerState consumer) {
    this(cursor, offset, message, 0);
    this.state = EntryState.IN_RUN;
    this.consumer = consumer;
    this.attempt = 1;
    this.charged = true;
  }

  void countDelivery() {
    attempt++;
    released = false;
  }

  /** Prepares a return without a failure. If {@code untouched}, the delivery does not count. */
  void release(boolean untouched) {
    attempt -= untouched ? 1 : 0;
    released = untouched;
  }

  Attempts attempts() {
    if (history == null) {
      history = new Attempts(offset);
    }
    return history;
  }

  /** Returns the entry with the lower offset; null if both are null. */
  static @Nullable UnackedMessage lower(@Nullable UnackedMessage a, @Nullable UnackedMessage b) {
    return a == null || (b != null && b.offset < a.offset) ? b : a;
  }

  /** Continues a history from before a restart, or from the message's time as a position. */
  void resume(Attempts row) {
    history = row;
    attempt = row.deliveries();
    released = row.released();
  }

  int failures() {
    return history == null ? 0 : history.failures();
  }

  /** Whether the message was canceled while a worker held it. */
  boolean isCanceled() {
    return history != null && history.canceled();
  }

  boolean isSuspect() {
    return history != null && history.isSuspect();
  }

  /** Returns when the backoff ends, or the TTL if that ends first. */
  long waitEndNanos() {
    return expiresBy(ackDeadlineNanos) && !isHeldBack() ? deadlineNanos : ackDeadlineNanos;
  }

  /** Whether its wait is that of {@link Redeliveries#holdBack}. */
  boolean isHeldBack() {
    return ackDeadlineNanos == cursor.subscription.services().clock().pauseEndNanos();
  }

  /** Whether the TTL ends at or before a time on the monotonic clock. */
  boolean expiresBy(long nanos) {
    return deadlineNanos != 0 && nanos >= deadlineNanos;
  }

  /** Stores that nobody holds the message, and how long it waits, if its group stores attempts. */
  void storeWait(long waitNanos) {
    if (cursor.subscription.attempts() != null) {
      attempts().delivered(attempt);
      cursor.requireAttempts().store(attempts(), waitNanos);
    }
  }

  /** Records this delivery; see {@link AttemptTable#delivered}. */
  boolean storeDelivery(@Nullable Holder holder) {
    Attempts counts = history == null ? new Attempts(offset) : history;
    counts.delivered(attempt);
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
  protected void fire() {
    cursor.subscription.lock.run(() -> {
      if (state == EntryState.BACKOFF) {
        cursor.taken().requeue(this);
      }
    });
  }
}
