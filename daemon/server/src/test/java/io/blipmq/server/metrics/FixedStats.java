package io.blipmq.server.metrics;

import io.blipmq.api.BrokerStats;
import io.blipmq.api.DedupStats;
import io.blipmq.api.DropStats;
import io.blipmq.api.PartitionStats;
import io.blipmq.api.Rates;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.Member;
import io.blipmq.cluster.NodeStats;
import io.blipmq.cluster.Standing;
import io.blipmq.core.admin.TopicSummary;
import io.blipmq.core.delivery.status.TimeHistogram;
import io.blipmq.core.explain.AbsentSession;
import io.blipmq.core.explain.GroupAttempts;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.registry.MemoryReclaimer;
import io.blipmq.core.registry.MemoryStats;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.journal.SyncLatency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Figures that are all different, so that a test sees which one came where. */
final class FixedStats {
  final List<TopicStats> topics = new ArrayList<>();
  MessageLog.Health health = MessageLog.Health.OK;
  int damagedStretches;

  /** A topic with one subscription. */
  static TopicStats topic(String name, String subscription, long lag, Duration oldest) {
    return topic(name, subscription, lag, oldest, 0);
  }

  /** And one that holds back so much of the journal. */
  static TopicStats topic(
      String name, String subscription, long lag, Duration oldest, long pinnedBytes) {
    SubscriptionStats stats =
        new SubscriptionStats(
            name,
            subscription,
            false,
            2,
            lag,
            3,
            100,
            90,
            5,
            6,
            7,
            2,
            8,
            oldest,
            pinnedBytes,
            List.of());
    return topic(name, 50, stats);
  }

  /** A topic to which so much was published. */
  static TopicStats topic(String name, long published) {
    return topic(name, published, topic(name, "g", 1, Duration.ZERO).subscriptions().getFirst());
  }

  private static TopicStats topic(String name, long published, SubscriptionStats subscription) {
    return new TopicStats(
        name,
        TopicOptions.defaults(),
        List.of(new PartitionStats(0, 40, 50, 1_000, published)),
        6,
        4,
        new DropStats(41, 42, 43, 44, 0, 0),
        Rates.NONE,
        List.of(subscription));
  }

  private Stream<SubscriptionStats> named() {
    return topics.stream()
        .flatMap(topic -> topic.subscriptions().stream())
        .filter(one -> !one.name().startsWith("#"));
  }

  Figures figures() {
    return new Figures(
        new BrokerStats(
            11,
            12,
            113,
            114,
            15,
            new DropStats(10, 4, 3, 16, 0, 0),
            new Rates(1.5, 2.5),
            new DedupStats(91, 92, 93),
            18,
            19),
        _ -> topics.stream().map(topic -> new TopicSummary(topic, 0)).toList(),
        this::named,
        connections(),
        new JournalFigures(
            new LogStats(
                21,
                22,
                23,
                26_000_000L,
                27,
                28_000,
                31,
                29,
                30,
                false,
                new LogStats.Compactions(32, 33, 34)),
            health,
            damagedStretches,
            Optional.of(latency(4, 0, 3))),
        List.of(
            new ConnectorStats(
                "bridge",
                "shop",
                "cloud:7878",
                "bridge-shop",
                List.of("#"),
                Optional.empty(),
                51,
                52,
                53,
                54,
                56,
                Collections.nCopies(55, "throttled"),
                Optional.of(Duration.ofSeconds(57)))),
        List.of(new AbsentSession("tablet", 4_096, 3, Duration.ofDays(1))),
        List.of(
            new PendingDeadLetters.Count("mail", "archive", 1),
            new PendingDeadLetters.Count("mail", "mailer", 70),
            new PendingDeadLetters.Count("orders", "billing", 8)),
        List.of(
            new GroupAttempts("mail", "archive", 0, 1, twice(20), twice(0.25)),
            new GroupAttempts("mail", "mailer", 30, 2, twice(20), twice(0.25)),
            new GroupAttempts("orders", "billing", 0, 9, twice(20), twice(0.25))),
        memory());
  }

  static MemoryStats memory() {
    return new MemoryStats(
        Map.of(MemoryStats.Holder.HISTORY, 61L),
        Map.of(MemoryReclaimer.Step.BACKLOG, 62L),
        63,
        64,
        65,
        Optional.empty());
  }

  private static SyncLatency latency(long... counts) {
    long[] bounds = {1_000_000, 2_000_000, Long.MAX_VALUE};
    return new SyncLatency(bounds, counts, 2_500_000_000L, 26_000_000L);
  }

  /** A cluster of three as n1 sees it, whose other nodes are well. */
  static ClusterView cluster(
      Standing.Role role, Optional<String> leader, Optional<String> problem) {
    var well = new NodeStats.OtherNode(59, Duration.ofMillis(-1_500), 61, true);
    return cluster(role, leader, problem, Map.of("n2", well, "n3", well));
  }

  static ClusterView cluster(
      Standing.Role role,
      Optional<String> leader,
      Optional<String> problem,
      Map<String, NodeStats.OtherNode> others) {
    List<Member> members =
        Stream.of("n1", "n2", "n3").map(name -> new Member(name, name + ":7900")).toList();
    Standing standing =
        new Standing(role, 51, leader, new LogPosition(51, 52), new LogPosition(51, 53), members);
    NodeStats stats =
        new NodeStats(
            54,
            55,
            56,
            latency(1, 2, 4),
            57,
            58,
            others,
            leader.isPresent() && problem.isEmpty(),
            problem);
    return new ClusterView("n1", standing, leader.map(name -> name + ":7878"), stats);
  }

  private static GatewayStats connections() {
    GatewayStats stats = new GatewayStats();
    count(32, stats::countAccepted);
    count(1, stats::countEnded);
    count(33, stats::countRefused);
    count(43, stats::countEvicted);
    count(34, () -> stats.countFlush(3));
    stats.countSessions(36);
    stats.limitSessions(66);
    count(37, stats::countSessionRefused);
    stats.countQueueDropped(38);
    count(42, stats::countRefusedUnanswered);
    count(39, stats::countAuthenticationFailure);
    count(40, stats::countNotPermitted);
    count(41, stats::countDeliveryNotPermitted);
    return stats;
  }

  private static void count(int times, Runnable counter) {
    for (int i = 0; i < times; i++) {
      counter.run();
    }
  }

  private static TimeHistogram twice(double seconds) {
    var times = new TimeHistogram();
    times.add(seconds, 2);
    return times;
  }
}
