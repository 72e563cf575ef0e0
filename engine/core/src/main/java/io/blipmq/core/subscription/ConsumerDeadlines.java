package io.blipmq.core.subscription;

import io.blipmq.core.deadletter.DeadLetters;
import io.blipmq.core.flight.AckDeadlines;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Chooses a consumer's ack deadline, and takes back the messages that have missed it. */
record ConsumerDeadlines(ConsumerState consumer) implements AckDeadlines.Owner {
  @Override
  public int inRuns() {
    return consumer.runs.size();
  }

  @Override
  public void expandRuns() {
    consumer.runs.expand();
  }

  @Override
  public @Nullable Duration groupDeadline() {
    Subscription subscription = consumer.subscription;
    return subscription.hasOwnDeadline() ? subscription.settings().ackDeadline() : null;
  }

  @Override
  public Duration defaultDeadline() {
    Duration own = consumer.role.defaultDeadline();
    return own.isZero() ? consumer.subscription.settings().ackDeadline() : own;
  }

  @Override
  public void deadlinePassed() {
    Subscription subscription = consumer.subscription;
    subscription.lock.run(() -> {
      long now = subscription.services().nanos();
      UnackedMessage unacked = consumer.inFlight.overdue(now);
      while (unacked != null) {
        subscription.stalls.deadlinePassed(unacked);
        takeBack(unacked);
        unacked = consumer.inFlight.overdue(now);
      }
      consumer.inFlight.rewatch();
    });
  }

  private void takeBack(UnackedMessage unacked) {
    if (!unacked.started) {
      consumer.connection.bufferExpired(unacked);
      return;
    }
    consumer.wasOverdue = true;
    if (consumer.isLostAtDeadline()) {
      unacked.cursor.redeliveries.fail(unacked, DeadLetters.Cause.WORKER_LOST, "", 0);
    } else {
      unacked.cursor.redeliveries.fail(unacked, DeadLetters.Cause.DEADLINE, "", -1);
    }
  }
}
