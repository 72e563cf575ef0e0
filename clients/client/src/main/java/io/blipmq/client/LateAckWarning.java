package io.blipmq.client;

import io.blipmq.api.internal.LineBudget;
import io.blipmq.api.spi.Logger;
import java.time.Duration;

/** Warns a consumer, now and then, that it acknowledges after the deadline. Any thread. */
final class LateAckWarning {
  private static final Logger LOG = Logger.of(LateAckWarning.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final LineBudget lines = new LineBudget(System::nanoTime, 1, INTERVAL);

  void log(String topic, long offset, boolean grouped) {
    if (lines.take() >= 0) {
      LOG.warn(
          "event=late_acknowledgement topic={} offset={} the broker had taken the message back{};"
              + " extend the ack deadline, or set a longer one",
          topic,
          offset,
          grouped ? ", and another consumer may process it too" : "");
    }
  }
}
