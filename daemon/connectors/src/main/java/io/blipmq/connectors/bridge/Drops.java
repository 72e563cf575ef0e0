package io.blipmq.connectors.bridge;

import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.QoS;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Counts and reports the messages that a bridge gives up. Any thread. */
final class Drops {
  private final Warnings warnings;
  private final AtomicLong count = new AtomicLong();

  Drops(Warnings warnings) {
    this.warnings = warnings;
  }

  void add(String topic, String reason) {
    add(
        topic,
        reason,
        reason.equals(Incoming.EXPIRED)
            ? "Use a longer TTL for messages that must outlast an outage."
            : "Correct a refused message at its source, and use QoS 1 for messages that must"
                + " arrive.");
  }

  void add(String topic, String reason, String remedy) {
    warnings.raise(
        "message-dropped",
        "A message on "
            + topic
            + " was dropped: "
            + reason
            + ". Dropped so far: "
            + count.incrementAndGet()
            + ". "
            + remedy,
        Duration.ofHours(1));
  }

  /** Gives up a group's delivery. Only an unexpired QoS 1 message becomes a dead letter. */
  void refuse(Consumer consumer, Delivery delivery, String reason) {
    if (delivery.message().qos() == QoS.AT_MOST_ONCE) {
      add(delivery.topic(), reason);
    } else if (reason.equals(Incoming.EXPIRED)) {
      add(delivery.topic(), reason);
      consumer.ack(delivery);
    } else {
      warnings.raise(
          "message-refused",
          "A message on "
              + delivery.topic()
              + " was refused: "
              + reason
              + ". Fix the cause, then resend it from the dead letters of its source.",
          Duration.ofHours(1));
      consumer.reject(delivery, reason);
    }
  }

  /** Returns how many messages have not become dead letters. */
  long count() {
    return count.get();
  }
}
