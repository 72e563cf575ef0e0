package io.blipmq.core.explain;

import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.delivery.status.Progress;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Checks whether an MQTT session whose client is away fills the journal, or has a large backlog.
 */
record AbsentSessionCheck(EngineView engine) implements Check {
  /** A session is reported once it holds 1/SHARE of the journal's size limit. */
  private static final int SHARE = 10;

  private static final long BYTES_WITHOUT_LIMIT = 1L << 30;
  private static final int MAX_NAMED = 10;

  private static final long LARGE_BACKLOG = 10_000;
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private static final String REMEDY =
      "Reconnect the client, or delete the session if it is no longer needed. To"
          + " limit all sessions, set mqtt.max_session_expiry_ms or mqtt.max_queued_messages.";

  @Override
  public String name() {
    return "sessions";
  }

  @Override
  public void run(Consumer<Finding> found) {
    long limit = engine.services().log().map(log -> log.stats().maxBytes()).orElse(0L);
    long threshold = limit == 0 ? BYTES_WITHOUT_LIMIT : limit / SHARE;
    List<AbsentSession> filling =
        sessions().stream().filter(one -> one.heldBytes() >= threshold).limit(MAX_NAMED).toList();
    filling.forEach(one -> found.accept(finding(one, limit)));
    Set<String> named = filling.stream().map(AbsentSession::client).collect(Collectors.toSet());
    engine.subscriptions().stream()
        .filter(one -> isAbsent(one) && !named.contains(one.name()))
        .map(one -> describe(one, 0))
        .filter(one -> one.lag() >= LARGE_BACKLOG && one.away().compareTo(PATIENCE) >= 0)
        .sorted(
            Comparator.comparingLong(AbsentSession::lag)
                .reversed()
                .thenComparing(AbsentSession::client))
        .limit(MAX_NAMED - filling.size())
        .forEach(one -> found.accept(largeBacklog(one)));
  }

  private static boolean isAbsent(Subscription session) {
    return session.named() && session.pattern().isEmpty() && !session.hasConsumers();
  }

  private static AbsentSession describe(Subscription session, long heldBytes) {
    Progress progress = session.progress();
    return new AbsentSession(session.name(), heldBytes, progress.lag(), progress.alone());
  }

  /** Returns the offline sessions as of the journal's last cleanup, those that hold most first. */
  List<AbsentSession> sessions() {
    Map<Integer, List<LogNeeds.Pin>> byTopic =
        engine.services().pins().get().stream().collect(Collectors.groupingBy(LogNeeds.Pin::topic));
    if (byTopic.isEmpty()) {
      return List.of();
    }
    List<AbsentSession> all = new ArrayList<>();
    for (Subscription session : engine.subscriptions()) {
      if (isAbsent(session)) {
        long bytes = heldBytes(session, byTopic);
        if (bytes > 0) {
          all.add(describe(session, bytes));
        }
      }
    }
    all.sort(Comparator.comparingLong(AbsentSession::heldBytes).reversed());
    return List.copyOf(all);
  }

  private static long heldBytes(Subscription session, Map<Integer, List<LogNeeds.Pin>> byTopic) {
    Map<Long, Long> segments = new HashMap<>();
    for (Partition partition : session.positions().partitions()) {
      for (LogNeeds.Pin pin : byTopic.getOrDefault(partition.topic().id(), List.of())) {
        if (!segments.containsKey(pin.segment()) && new SubscriptionReport(session).pins(pin)) {
          segments.put(pin.segment(), pin.bytes());
        }
      }
    }
    var report = new SubscriptionReport(session);
    byTopic
        .values()
        .forEach(pins ->
            pins.stream()
                .filter(pin -> !segments.containsKey(pin.segment()) && report.pinsAtRest(pin))
                .forEach(pin -> segments.put(pin.segment(), pin.bytes())));
    return segments.values().stream().mapToLong(Long::longValue).sum();
  }

  private static Finding finding(AbsentSession session, long limit) {
    return new Finding(
        "session-absent",
        Severity.WARNING,
        "MQTT session " + session.client() + " is filling the journal",
        ("Its client has been offline for %s. The session holds %s, which %s %s of"
                + " the journal%s.")
            .formatted(
                Amounts.duration(session.away()),
                Amounts.count(session.lag(), "message"),
                session.lag() == 1 ? "keeps" : "keep",
                Amounts.bytes(session.heldBytes()),
                limit == 0 ? "" : "'s " + Amounts.bytes(limit)),
        REMEDY);
  }

  private static Finding largeBacklog(AbsentSession session) {
    return new Finding(
        "session-backlog",
        Severity.WARNING,
        "MQTT session " + session.client() + " is offline with a large backlog",
        "Its client has been offline for %s, and %s are waiting."
            .formatted(Amounts.duration(session.away()), Amounts.count(session.lag(), "message")),
        REMEDY);
  }
}
