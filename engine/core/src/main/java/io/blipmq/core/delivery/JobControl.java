package io.blipmq.core.delivery;

import io.blipmq.api.Cancellation;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.port.Outcome;

/** Cancels one message of a cursor, or ends its backoff. Requires the subscription's lock. */
public record JobControl(Cursor cursor, long offset) {
  /** Drops the message, or marks it to be dropped once its worker stops. */
  public Cancellation cancel() {
    Subscription group = cursor.subscription;
    UnackedMessage entry = cursor.taken().findDelivered(offset);
    if (entry != null && entry.state == EntryState.DEAD) {
      // Its dead letter may still be refused, or lost in a crash.
      mark(entry.attempts());
      return Cancellation.ENDED;
    }
    Attempts row = cursor.storedAttempts(offset);
    boolean inFlight = false;
    if (entry != null && entry.state == EntryState.IN_FLIGHT) {
      row = entry.attempts();
      row.delivered(entry.attempt);
      inFlight = true;
    }
    if (row != null && (inFlight || cursor.recovery().isLeasedUnread(offset))) {
      mark(row);
      if (inFlight && entry != null && entry.consumer != null) {
        entry.consumer.connection.canceled(entry);
      }
      return Cancellation.RUNNING;
    }
    if (new RangeSettlement(cursor).discard(offset, offset + 1, Outcome.CANCELED) == 0) {
      return Cancellation.ENDED;
    }
    boolean recorded = group.keepsLeases() && offset >= cursor.recovery().recordedFrom;
    return recorded && entry == null && row == null
        ? Cancellation.NOT_STARTED
        : Cancellation.MAY_HAVE_STARTED;
  }

  private void mark(Attempts row) {
    row.cancel();
    if (cursor.subscription.attempts() != null) {
      cursor.requireAttempts().storeHeld(row);
    }
  }

  /** Returns whether the message was canceled while a worker held it. */
  public boolean isCanceled() {
    UnackedMessage entry = cursor.taken().findDelivered(offset);
    Attempts row = entry == null ? cursor.storedAttempts(offset) : entry.history;
    return row != null && row.canceled();
  }

  /** Ends the message's backoff; returns false if it has none. */
  public boolean retryNow() {
    if (cursor.taken().isDeferred(offset)) {
      return cursor.taken().requireDeferred().retryNow(offset);
    }
    UnackedMessage entry = cursor.taken().findDelivered(offset);
    if (entry != null && entry.state == EntryState.BACKOFF) {
      entry.storeWait(0);
      cursor.taken().requeue(entry);
      return true;
    }
    // After a restart, the cursor may not have reached the message yet.
    Attempts row = cursor.storedAttempts(offset);
    if (entry != null
        || row == null
        || row.waitMillis(cursor.subscription.services().clock()) == 0) {
      return false;
    }
    cursor.requireAttempts().store(row, 0);
    return true;
  }
}
