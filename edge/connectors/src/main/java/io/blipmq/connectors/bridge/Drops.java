package io.blipmq.connectors.bridge;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Counts and reports the messages that a bridge gives up without a dead letter. Any thread. */
final class Drops {
  private final Warnings warnings;
  private final AtomicLong count = new AtomicLong();

  Drops(Warnings warnings) {
    this.warnings = warnings;
  }

  void add(String topic, String reason) {
    warnings.raise(
        "message-dropped",
        "A message on "
            + topic
            + " was dropped: "
            + reason
            + ". Dropped so far: "
            + count.incrementAndGet()
            + ". Correct a refused message at its source, and use QoS 1 for messages that must"
            + " arrive.",
        Duration.ofHours(1));
  }

  long count() {
    return count.get();
  }
}
