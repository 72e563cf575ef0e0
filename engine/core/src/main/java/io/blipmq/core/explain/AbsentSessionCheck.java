package io.blipmq.core.explain;

import io.blipmq.core.delivery.Progress;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Checks whether an MQTT session whose client is away fills the journal. */
record AbsentSessionCheck(EngineView engine) implements Check {
  /** A session is reported once it holds 1/SHARE of the journal's size limit. */
  private static final int SHARE = 10;

  private static final long BYTES_WITHOUT_LIMIT = 1L << 30;
  private static final int MAX_NAMED = 10;

  @Override
  public String name() {
    return "sessions";
  }

  @Override
  public void run(Consumer<Finding> found) {
    long limit = engine.services().log().map(log -> log.stats().maxBytes()).orElse(0L);
    long threshold = limit == 0 ? BYTES_WITHOUT_LIMIT : limit / SHARE;
    sessions().stream()
        .filter(one -> one.heldBytes() >= threshold)
        .limit(MAX_NAMED)
        .forEach(one -> found.accept(finding(one, limit)));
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
      if (session.named() && session.pattern().isEmpty() && !session.hasConsumers()) {
        long bytes = heldBytes(session, byTopic);
        if (bytes > 0) {
          Progress progress = session.progress();
          all.add(new AbsentSession(session.name(), bytes, progress.lag(), progress.alone()));
        }
      }
    }
    all.sort(Comparator.comparingLong(AbsentSession::heldBytes).reversed());
    return all;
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
        "Reconnect the client, or delete the session if it is no longer needed. To"
            + " limit all sessions, set mqtt.max_session_expiry_ms or mqtt.max_queued_messages.");
  }
}
