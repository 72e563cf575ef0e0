package io.blipmq.server.metrics;

import io.blipmq.api.BrokerStats;
import io.blipmq.api.DedupStats;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicStats;
import io.blipmq.core.admin.TopicSummary;
import io.blipmq.core.delivery.status.TimeHistogram;
import io.blipmq.core.explain.AbsentSession;
import io.blipmq.core.explain.GroupAttempts;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.Incidents;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Renders {@code /metrics}.
 *
 * @param maxSubscriptions how many subscriptions get their own series
 * @param maxTopics how many topics get their own series
 * @param names whether to show the series that name topics, groups, clients or connectors
 */
record MetricsPage(int maxSubscriptions, int maxTopics, boolean names) {
  /** The two histograms of a group are 30 series. */
  private static final int MAX_TIMED_GROUPS = 50;

  private static final double NANOS = 1e9;
  private static final int MAX_ABSENT_SESSIONS = 10;

  MetricsPage(int maxSubscriptions, int maxTopics) {
    this(maxSubscriptions, maxTopics, true);
  }

  MetricsPage withNames(boolean shown) {
    return new MetricsPage(maxSubscriptions, maxTopics, shown);
  }

  /** A named subscription's totals with its pattern as topic, or another's figures on a topic. */
  private record Row(String topic, SubscriptionStats stats) {}

  /** The rows that are shown, by each of the figures that select them. */
  private record Rows(Ranking<Row> byLag, Ranking<Row> byPinned, Ranking<Row> byLost) {
    void add(Row row) {
      byLag.add(row);
      byPinned.add(row);
      byLost.add(row);
    }
  }

  /**
   * Renders the metrics of a running broker.
   *
   * @param cluster empty for a single node
   */
  String text(Figures figures, Optional<ClusterView> cluster, ProcessFigures process) {
    Exposition out = new Exposition(names);
    // Rank by a counter that only grows, so that the selection of topics is fairly stable.
    Ranking<TopicSummary> topics = new Ranking<>(maxTopics, one -> one.stats().published());
    Rows rows =
        new Rows(
            rank(SubscriptionStats::lag),
            rank(SubscriptionStats::pinnedBytes),
            rank(SubscriptionStats::lost));
    figures.named().get().forEach(stats -> rows.add(new Row(stats.pattern(), stats)));
    long delayed = 0;
    // The figures of all subscriptions on all topics may not fit in the heap at once.
    for (TopicSummary summary : figures.topics().apply(maxSubscriptions)) {
      TopicStats topic = summary.stats();
      delayed += topic.delayed();
      topics.add(summary);
      rows.byLag().skip(summary.idle());
      topic.subscriptions().stream()
          .filter(stats -> stats.name().startsWith("#"))
          .forEach(stats -> rows.add(new Row(topic.name(), stats)));
    }
    broker(out, figures.broker(), delayed);
    MemoryMetrics.write(out, figures.memory());
    deduplication(out, figures.broker().dedup());
    connections(out, figures.connections());
    incidents(out, figures.connections());
    absentSessions(out, figures.absentSessions());
    journal(out, figures.journal());
    TopicMetrics.write(out, topics, figures.broker().topics());
    subscriptions(out, rows);
    deadLetters(out, figures.deadLetters());
    attempts(out, figures.attempts());
    new ConnectorMetrics(out, figures.connectors()).write();
    out.gauge(
        "blipmq_series_hidden",
        "Series with names that were left out, because the scrape had no key that may watch.",
        out.hidden());
    cluster.ifPresent(view -> ClusterMetrics.write(out, view));
    ProcessMetrics.write(out, process);
    return out.text();
  }

  /**
   * Renders the metrics of a follower, which has no broker.
   *
   * @param journal empty while the journal is not open
   */
  static String text(
      Optional<JournalFigures> journal, ClusterView cluster, ProcessFigures process) {
    Exposition out = new Exposition();
    journal.ifPresent(figures -> journal(out, figures));
    ClusterMetrics.write(out, cluster);
    ProcessMetrics.write(out, process);
    return out.text();
  }

  private static void broker(Exposition out, BrokerStats stats, long delayed) {
    out.gauge("blipmq_topics", "Topics.", stats.topics())
        .gauge("blipmq_subscribers", "Subscriptions, named and unnamed.", stats.subscriptions())
        .counter("blipmq_messages_published_total", "Messages accepted.", stats.published())
        .counter(
            "blipmq_messages_delivered_total",
            "Messages handed to consumers, redeliveries included.",
            stats.delivered())
        .gauge("blipmq_messages_inflight", "Deliveries not settled yet.", stats.inFlight())
        .gauge("blipmq_messages_delayed", "Messages that are not visible yet.", delayed)
        .counter("blipmq_published_total", "Messages accepted.", stats.published())
        .counter(
            "blipmq_enqueued_total",
            "Messages that became visible to subscriptions: accepted, and no longer delayed.",
            stats.published() - delayed)
        .counter(
            "blipmq_dropped_ttl_total",
            "Messages past their TTL, once per subscription that would have received them.",
            stats.expired())
        .counter(
            "blipmq_dropped_sub_queue_full_total",
            "Messages dropped for capacity, retention or memory, once per subscription.",
            stats.dropped())
        .counter(
            "blipmq_dropped_capacity_total",
            "Messages dropped because the subscription's backlog reached its capacity.",
            stats.drops().capacity())
        .counter(
            "blipmq_dropped_retention_total",
            "Messages dropped by their topic's retention limit.",
            stats.drops().retention())
        .counter(
            "blipmq_dropped_memory_total",
            "Messages dropped because they were only in memory and were evicted.",
            stats.drops().memory())
        .counter(
            "blipmq_dropped_unread_total",
            "Messages that left their topic's history without being read.",
            stats.drops().unread())
        .counter(
            "blipmq_dropped_damage_total",
            "Messages that subscriptions did not get because the journal could not read them.",
            stats.drops().damage())
        .gauge(
            "blipmq_published_per_second",
            "Messages accepted per second, over the last few seconds.",
            stats.rates().publishedPerSecond())
        .gauge(
            "blipmq_delivered_per_second",
            "Messages delivered to consumers per second, over the last few seconds.",
            stats.rates().deliveredPerSecond())
        .gauge(
            "blipmq_memory_used_bytes",
            "Memory used by topics and subscriptions.",
            stats.memoryBytes())
        .gauge(
            "blipmq_memory_limit_bytes",
            "Memory limit for topics and subscriptions.",
            stats.memoryLimitBytes());
  }

  private static void deduplication(Exposition out, DedupStats stats) {
    out.counter(
            "blipmq_duplicates_total",
            "Messages not stored because their deduplication id was known.",
            stats.duplicates())
        .gauge("blipmq_dedup_ids", "Deduplication ids that the broker remembers.", stats.ids())
        .counter(
            "blipmq_dedup_ids_evicted_total",
            "Deduplication ids forgotten early to stay within the memory limit.",
            stats.evicted());
  }

  private static void connections(Exposition out, GatewayStats stats) {
    out.gauge("blipmq_connections", "Connections of clients.", stats.connections())
        .counter(
            "blipmq_connections_accepted_total",
            "Client connections since the broker started.",
            stats.accepted())
        .counter(
            "blipmq_connections_refused_total",
            "Connections closed at once because there were too many.",
            stats.refused())
        .counter(
            "blipmq_connections_evicted_total",
            "Connections closed because buffers were full and theirs made no progress.",
            stats.evicted())
        .counter(
            "blipmq_flush_bytes_total",
            "Bytes written to the sockets of clients.",
            stats.flushBytes())
        .counter(
            "blipmq_flush_batches_total", "Writes to the sockets of clients.", stats.flushBatches())
        .gauge(
            "blipmq_mqtt_sessions",
            "MQTT sessions that can outlive their connection.",
            stats.sessions())
        .gauge("blipmq_mqtt_sessions_limit", "Limit for such sessions.", stats.sessionLimit())
        .counter(
            "blipmq_mqtt_sessions_refused_total",
            "MQTT clients refused because there were too many such sessions.",
            stats.sessionsRefused())
        .counter(
            "blipmq_mqtt_queue_dropped_total",
            "Messages dropped because too many waited for an MQTT session or group.",
            stats.queueDropped())
        .counter(
            "blipmq_mqtt_refused_unanswered_total",
            "Refused MQTT QoS 0 publishes, which the protocol cannot report to the client.",
            stats.refusedUnanswered())
        .counter(
            "blipmq_authentication_failures_total",
            "Invalid API keys presented.",
            stats.authenticationFailures())
        .counter(
            "blipmq_requests_not_permitted_total",
            "Publishes, subscriptions and other requests that their API key does not permit.",
            stats.notPermitted())
        .counter(
            "blipmq_dropped_not_permitted_total",
            "Messages on their way to a session whose client came back with a key that does not"
                + " permit them.",
            stats.deliveriesNotPermitted());
  }

  private static void absentSessions(Exposition out, List<AbsentSession> sessions) {
    String name = "blipmq_mqtt_absent_session_held_bytes";
    out.family(
        name,
        Exposition.Type.GAUGE,
        "Journal bytes that an MQTT session holds while its client is offline.");
    sessions.stream()
        .limit(MAX_ABSENT_SESSIONS)
        .forEach(each -> out.sample(name, each.heldBytes(), "client", each.client()));
  }

  private static void incidents(Exposition out, GatewayStats stats) {
    String incidents = "blipmq_client_incidents_total";
    out.family(
        incidents,
        Exposition.Type.COUNTER,
        "Disconnects, refused requests and dropped messages, by reason.");
    Set<Cause> withoutDrops = EnumSet.allOf(Cause.class);
    for (Incidents.Count count : stats.incidents().counts()) {
      if (count.action() == Incidents.Action.DROPPED) {
        withoutDrops.remove(count.cause());
      }
      out.sample(
          incidents,
          count.total(),
          "action",
          count.action().code(),
          "reason",
          count.cause().code());
    }
    // Prometheus' increase() ignores a series' first sample, so an alert needs it to start at 0.
    for (Cause cause : withoutDrops) {
      out.sample(incidents, 0, "action", Incidents.Action.DROPPED.code(), "reason", cause.code());
    }
  }

  private static void journal(Exposition out, JournalFigures journal) {
    LogStats stats = journal.stats();
    out.counter("blipmq_wal_appends_total", "Records appended to the journal.", stats.appends())
        .counter("blipmq_wal_bytes_total", "Bytes appended to the journal.", stats.bytes())
        .counter(
            "blipmq_wal_writes_total", "Write calls, each for one or more records.", stats.writes())
        .counter(
            "blipmq_wal_compactions_total",
            "Completed compactions of the journal.",
            stats.compactions().count())
        .counter(
            "blipmq_wal_compaction_written_bytes_total",
            "Bytes that compaction has copied.",
            stats.compactions().writtenBytes())
        .counter(
            "blipmq_wal_compaction_freed_bytes_total",
            "Disk space that compaction has freed.",
            stats.compactions().freedBytes())
        .gauge("blipmq_wal_stored_bytes", "Disk space used by the journal.", stats.storedBytes())
        .gauge(
            "blipmq_wal_limit_bytes",
            "Disk space limit for the journal; 0 if there is no limit.",
            stats.maxBytes())
        .gauge(
            "blipmq_wal_history_bytes",
            "Journal bytes kept only for future groups.",
            stats.historyBytes())
        .gauge(
            "blipmq_wal_unneeded_bytes",
            "Journal bytes kept only for a start from the last checkpoints.",
            stats.unneededBytes())
        .gauge(
            "blipmq_wal_since_checkpoint_bytes",
            "Journal bytes after the last checkpoint, which a start would read.",
            stats.sinceCheckpointBytes())
        .gauge(
            "blipmq_wal_healthy",
            "1 if the journal accepts writes (or is disabled), 0 if it refuses them.",
            journal.health().healthy() ? 1 : 0)
        .gauge(
            "blipmq_wal_damaged_stretches",
            "Damaged parts of the journal that were set aside and have not been moved away.",
            journal.damagedStretches())
        .gauge(
            "blipmq_wal_fsync_max_seconds",
            "The longest sync of the journal since the start.",
            stats.syncMaxNanos() / NANOS);
    journal
        .syncLatency()
        .ifPresent(latency ->
            out.histogram(
                "blipmq_wal_fsync_seconds", "How long syncs of the journal took.", latency));
  }

  private static void subscriptions(Exposition out, Rows all) {
    List<Row> rows = all.byLag().highest();
    out.gauge(
        "blipmq_subscriptions_not_shown",
        "Subscriptions left out of the families below, which show those with the largest lag.",
        all.byLag().leftOut());
    each(out, rows, "lag", "Messages not settled yet.", SubscriptionStats::lag);
    each(out, rows, "inflight", "Deliveries not settled yet.", SubscriptionStats::inFlight);
    each(out, rows, "consumers", "Consumers attached.", SubscriptionStats::consumers);
    each(
        out,
        rows,
        "oldest_unsettled_seconds",
        "Age of the oldest message not settled yet.",
        stats -> stats.oldestUnsettled().toNanos() / NANOS);
    // Ranked separately: one old message can pin more of the journal than a long lag does.
    each(
        out,
        all.byPinned().highest(),
        "pinned_bytes",
        "Size of the journal segments that are kept for unsettled messages.",
        SubscriptionStats::pinnedBytes);
    each(
        out,
        all.byLost().highest(),
        "lost",
        "Messages that the subscription missed because the journal could not read them.",
        SubscriptionStats::lost);
  }

  private void deadLetters(Exposition out, List<PendingDeadLetters.Count> counts) {
    String name = "blipmq_subscription_dead_letters";
    out.gauge(
        "blipmq_dead_letters",
        "Dead letters that have been neither resent nor discarded.",
        counts.stream().mapToLong(PendingDeadLetters.Count::letters).sum());
    out.family(name, Exposition.Type.GAUGE, "Pending dead letters of the groups that have most.");
    counts.stream()
        .sorted(Comparator.comparingLong(PendingDeadLetters.Count::letters).reversed())
        .limit(maxSubscriptions)
        .forEach(each ->
            out.sample(name, each.letters(), "topic", each.topic(), "subscription", each.group()));
  }

  private void attempts(Exposition out, List<GroupAttempts> all) {
    List<GroupAttempts> shown =
        all.stream()
            .sorted(
                Comparator.comparingLong(GroupAttempts::failed)
                    .thenComparingLong(GroupAttempts::succeeded)
                    .reversed())
            .limit(maxSubscriptions)
            .toList();
    String failed = "blipmq_subscription_failed_attempts_total";
    out.family(
        failed,
        Exposition.Type.COUNTER,
        "Deliveries that failed, were rejected, timed out or lost their worker.");
    shown.forEach(one ->
        out.sample(failed, one.failed(), "pattern", one.pattern(), "subscription", one.group()));
    String succeeded = "blipmq_subscription_successful_attempts_total";
    out.family(succeeded, Exposition.Type.COUNTER, "Deliveries that were acknowledged.");
    shown.forEach(one ->
        out.sample(
            succeeded, one.succeeded(), "pattern", one.pattern(), "subscription", one.group()));
    List<GroupAttempts> timed = shown.stream().limit(MAX_TIMED_GROUPS).toList();
    String waits = "blipmq_subscription_wait_seconds";
    out.family(
        waits, Exposition.Type.HISTOGRAM, "Time from when a job was due to its first attempt.");
    timed.forEach(one -> times(out, waits, one, one.waits()));
    String runs = "blipmq_subscription_run_seconds";
    out.family(runs, Exposition.Type.HISTOGRAM, "Duration of successful and failed attempts.");
    timed.forEach(one -> times(out, runs, one, one.runs()));
  }

  private static void times(Exposition out, String name, GroupAttempts of, TimeHistogram times) {
    List<Double> bounds = TimeHistogram.BOUNDS_SECONDS;
    for (int i = 0; i <= bounds.size(); i++) {
      String le = i == bounds.size() ? "+Inf" : bounds.get(i).toString();
      out.sample(
          name + "_bucket",
          times.countUpTo(i),
          "pattern",
          of.pattern(),
          "subscription",
          of.group(),
          "le",
          le);
    }
    String[] labels = {"pattern", of.pattern(), "subscription", of.group()};
    out.sample(name + "_sum", times.sumSeconds(), labels)
        .sample(name + "_count", times.count(), labels);
  }

  /** Returns the rows with the largest values, up to the limit. */
  private Ranking<Row> rank(ToLongFunction<SubscriptionStats> figure) {
    return new Ranking<>(maxSubscriptions, row -> figure.applyAsLong(row.stats()));
  }

  private static void each(
      Exposition out,
      List<Row> rows,
      String suffix,
      String help,
      ToDoubleFunction<SubscriptionStats> value) {
    String name = "blipmq_subscription_" + suffix;
    out.family(name, Exposition.Type.GAUGE, help);
    for (Row row : rows) {
      SubscriptionStats stats = row.stats();
      out.sample(
          name,
          value.applyAsDouble(stats),
          "topic",
          row.topic(),
          "pattern",
          stats.pattern(),
          "subscription",
          stats.name());
    }
  }
}
