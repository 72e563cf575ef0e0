package io.blipmq.core.delivery;

import io.blipmq.api.internal.LineBudget;
import io.blipmq.api.internal.Warnings;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.topic.DropReason;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Logs a subscription's dead letters, late acknowledgements, unrecorded leases and skipped
 * messages: at most one line of each kind in ten seconds, with the number of events suppressed
 * since the previous line. Guarded by the subscription's lock.
 */
final class FailureLog {
  private static final Logger LOG = Logger.of(FailureLog.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  private final Subscription subscription;
  private final LineBudget deadLetters;
  private final LineBudget lateAcks;
  private final LineBudget unrecordedLeases;
  private final LineBudget skips;

  FailureLog(Subscription subscription) {
    this.subscription = subscription;
    LongSupplier nanos = subscription.services()::nanos;
    deadLetters = new LineBudget(nanos, 1, INTERVAL);
    lateAcks = new LineBudget(nanos, 1, INTERVAL);
    unrecordedLeases = new LineBudget(nanos, 1, INTERVAL);
    skips = new LineBudget(nanos, 1, INTERVAL);
  }

  void deadLetter(String topic, UnackedMessage unacked, DeadLetters.Cause cause, String detail) {
    log(
        deadLetters,
        "dead_letter",
        pairs -> {
          pairs.put("topic", topic);
          pairs.put("offset", unacked.offset);
          pairs.put("attempts", unacked.attempt);
          pairs.put("cause", cause.text());
          pairs.put("detail", detail);
        });
  }

  void lateAcknowledgement(boolean settled) {
    log(
        lateAcks,
        "late_acknowledgement",
        pairs -> {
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
    long leftOut = unrecordedLeases.take();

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
    if (skips.take() >= 0) {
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

  private void log(
      LineBudget budget, String event, java.util.function.Consumer<Map<String, Object>> describe) {
    long before = budget.take();
    if (before < 0) {
      return;
    }
    Map<String, Object> pairs = new LinkedHashMap<>();
    pairs.put("group", subscription.name());
    describe.accept(pairs);
    pairs.put("not_logged_before", before);
    subscription.lock.later(() -> LOG.infoPairs("event=" + event, pairs));
  }
}
