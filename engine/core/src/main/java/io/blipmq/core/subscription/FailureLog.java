package io.blipmq.core.subscription;

import io.blipmq.api.spi.Logger;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Logs a subscription's dead letters and late acknowledgements: at most one line of each kind in
 * ten seconds, with the number of events suppressed since the previous line. Guarded by the
 * subscription's lock.
 */
final class FailureLog {
  private static final Logger LOG = Logger.of(FailureLog.class);
  private static final long INTERVAL_NANOS = 10_000_000_000L;

  private final Subscription subscription;
  private final Event deadLetters = new Event("dead_letter");
  private final Event lateAcks = new Event("late_acknowledgement");

  FailureLog(Subscription subscription) {
    this.subscription = subscription;
  }

  void deadLetter(UnackedMessage unacked, DeadLetters.Cause cause, String detail) {
    deadLetters.log(pairs -> {
      pairs.put("topic", unacked.cursor.topic());
      pairs.put("offset", unacked.offset);
      pairs.put("attempts", unacked.attempt);
      pairs.put("cause", cause.text());
      pairs.put("detail", detail);
    });
  }

  void lateAcknowledgement(boolean settled) {
    lateAcks.log(pairs -> {
      pairs.put("topic", subscription.pattern());
      pairs.put("settled", settled);
      pairs.put("advice", "extend the ack deadline while working, or set a longer one");
    });
  }

  private final class Event {
    private final String name;
    private long nextNanos = Long.MIN_VALUE;
    private long leftOut;

    Event(String name) {
      this.name = name;
    }

    void log(java.util.function.Consumer<Map<String, Object>> describe) {
      long now = subscription.services().nanos();
      if (now < nextNanos) {
        leftOut++;
        return;
      }
      Map<String, Object> pairs = new LinkedHashMap<>();
      pairs.put("group", subscription.name());
      describe.accept(pairs);
      pairs.put("not_logged_before", leftOut);
      nextNanos = now + INTERVAL_NANOS;
      leftOut = 0;
      subscription.lock.later(() -> LOG.infoPairs("event=" + name, pairs));
    }
  }
}
