package io.blipmq.core.delivery;

import io.blipmq.api.internal.Warnings;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.topic.DropReason;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Logs a subscription's dead letters, late acknowledgements, unrecorded leases and skipped
 * messages: at most one line of each kind in ten seconds, with the number of events suppressed
 * since the previous line. Guarded by the subscription's lock.
 */
final class FailureLog {
  private static final Logger LOG = Logger.of(FailureLog.class);
  private static final long INTERVAL_NANOS = 10_000_000_000L;

  private final Subscription subscription;
  private final Event deadLetters = new Event("dead_letter");
  private final Event lateAcks = new Event("late_acknowledgement");
  private final Event unrecordedLeases = new Event("lease_not_recorded");
  private final Event skips = new Event("messages_skipped");

  FailureLog(Subscription subscription) {
    this.subscription = subscription;
  }

  void deadLetter(String topic, UnackedMessage unacked, DeadLetters.Cause cause, String detail) {
    deadLetters.log(pairs -> {
      pairs.put("topic", topic);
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

  void recreated() {
    subscription.lock.later(() ->
        LOG.warn(
            "event=group_recreated group=\"{}\" topic=\"{}\" a running consumer's group was"
                + " missing, so its position and backlog are lost; see blipmq explain",
            subscription.name(),
            subscription.pattern()));
  }

  /** Warns that the group keeps its leases, but has no memory to record this one. */
  void leaseNotRecorded(String topic, long offset) {
    long leftOut = unrecordedLeases.admit();

    if (leftOut >= 0) {
      subscription.lock.later(() ->
          LOG.warn(
              "event=lease_not_recorded group=\"{}\" topic=\"{}\" offset={}"
                  + " not_logged_before={} the memory for state is full, so a restart would"
                  + " redeliver this message while its worker still runs; raise"
                  + " memory_limit_bytes",
              subscription.name(),
              topic,
              offset,
              leftOut));
    }
  }

  /** Warns that a group without a journal has lost messages, which its consumers are not told. */
  void skipped(String topic, DropReason reason) {
    if (skips.admit() >= 0) {
      String line =
          String.format(
              "event=messages_skipped group=\"%s\" topic=\"%s\" reason=%s the group is too far"
                  + " behind, and its statistics count the loss as dropped; %s",
              subscription.name(),
              topic,
              reason.name().toLowerCase(Locale.ROOT),
              reason == DropReason.RETENTION
                  ? "add consumers, or raise the topic's retention"
                  : "use a journal and QoS 1, or the overflow policy block");
      subscription.lock.later(() -> Warnings.warn(FailureLog.class, line));
    }
  }

  private final class Event {
    private final String name;
    private long nextNanos = Long.MIN_VALUE;
    private long leftOut;

    Event(String name) {
      this.name = name;
    }

    /** Returns how many lines were left out before this one, or -1 if it is left out too. */
    long admit() {
      long now = subscription.services().nanos();
      if (now < nextNanos) {
        leftOut++;
        return -1;
      }
      long before = leftOut;
      nextNanos = now + INTERVAL_NANOS;
      leftOut = 0;
      return before;
    }

    void log(java.util.function.Consumer<Map<String, Object>> describe) {
      long before = admit();
      if (before < 0) {
        return;
      }
      Map<String, Object> pairs = new LinkedHashMap<>();
      pairs.put("group", subscription.name());
      describe.accept(pairs);
      pairs.put("not_logged_before", before);
      subscription.lock.later(() -> LOG.infoPairs("event=" + name, pairs));
    }
  }
}
