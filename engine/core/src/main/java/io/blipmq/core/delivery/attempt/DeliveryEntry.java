package io.blipmq.core.delivery.attempt;

import io.blipmq.api.Message;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the table {@link AttemptStore#TABLE}: a recorded delivery, or a waiting message as
 * releases up to 1.0.0 stored it. Immutable.
 */
record DeliveryEntry(Message value) {
  /**
   * Creates an entry.
   *
   * @param running whether an embedded consumer is running the message
   */
  static DeliveryEntry of(Attempts attempts, @Nullable Holder holder, boolean running) {
    long due = attempts.backoffMillis == 0 ? 0 : attempts.storedMillis + attempts.backoffMillis;
    Message.Builder value =
        Message.builder(holder == null ? "" : holder.owner())
            .header("attempt", Integer.toString(attempts.deliveries))
            .header("failures", Integer.toString(attempts.failures))
            .header("losses", Integer.toString(attempts.losses))
            .header("blames", Integer.toString(attempts.blames))
            .header("running", running ? "1" : "0")
            .header("due", Long.toString(due))
            .createdMillis(attempts.storedMillis);
    if (attempts.leases() != 0) {
      value.header("leases", Integer.toString(attempts.leases()));
    }
    if (holder != null) {
      value
          .header("peer", holder.peer())
          .header("deadline", Long.toString(holder.deadlineMillis()))
          .header("until", Long.toString(holder.untilMillis()));
    }
    return new DeliveryEntry(value.build());
  }

  /**
   * Returns whether the message has returned since, and the journal missed this entry's removal.
   */
  boolean isOlderThan(Attempts attempts) {
    return number("failures") + number("losses") < (long) attempts.failures + attempts.losses
        || (short) ((number("leases") >> Short.SIZE) - attempts.endedLeases) < 0;
  }

  void copyTo(Attempts attempts) {
    attempts.deliveries = (int) number("attempt");
    attempts.failures = (int) number("failures");
    attempts.losses = (int) number("losses");
    attempts.blames = (int) number("blames");
    attempts.leases((int) number("leases"));
    attempts.storedMillis = value.createdMillis();
    attempts.backoffMillis = Math.max(0, number("due") - value.createdMillis());
  }

  boolean wasRunning() {
    return number("running") != 0;
  }

  @Nullable Holder holder(long nowMillis) {
    // A clock that was set back must not make an extension longer than it was.
    long setBack = Math.max(0, value.createdMillis() - nowMillis);
    String peer = value.headers().getOrNull("peer");
    return peer == null
        ? null
        : new Holder(peer, value.text(), number("deadline"), number("until") - setBack);
  }

  private long number(String name) {
    String text = value.headers().getOrNull(name);
    return text == null ? 0 : Long.parseLong(text);
  }
}
