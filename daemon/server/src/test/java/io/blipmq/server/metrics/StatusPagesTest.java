package io.blipmq.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cluster.NodeStats;
import io.blipmq.cluster.Standing;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.port.MessageLog;
import io.blipmq.gateway.http.Response;
import io.blipmq.journal.recovery.Damage;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** What the pages say. */
// style: all pages are checked against one set of figures and cluster views
final class StatusPagesTest {
  private static final ProcessFigures PROCESS =
      new ProcessFigures(Map.of(Watchdog.Part.JOURNAL, 12L), 7);
  private static final Pattern SAMPLE =
      Pattern.compile(
          "([a-zA-Z_:][a-zA-Z0-9_:]*)(\\{(?:[a-z_]+=\"(?:[^\"\\\\]|\\\\[\\\\n\"])*\",?)+})?"
              + " (\\S+)");

  private static final Optional<ClusterView> SINGLE = Optional.empty();
  private static final ClusterView LEADER =
      FixedStats.cluster(Standing.Role.LEADER, Optional.of("n1"), Optional.empty());

  private final FixedStats stats = new FixedStats();
  private final MetricsPage page = new MetricsPage(2, 2);

  @Test
  void countersOfDroppedMessagesStartAtZero() {
    assertThat(samples())
        .containsEntry("blipmq_client_incidents_total{action=\"dropped\",reason=\"timeout\"}", 0.0);
  }

  @Test
  void countsAllDeadLettersAndNamesTheGroupsWithMost() {
    String group = "blipmq_subscription_dead_letters{topic=\"%s\",subscription=\"%s\"}";

    assertThat(samples())
        .containsEntry("blipmq_dead_letters", 79.0)
        .containsEntry(group.formatted("mail", "mailer"), 70.0)
        .containsEntry(group.formatted("orders", "billing"), 8.0)
        .doesNotContainKey(group.formatted("mail", "archive"));
  }

  @Test
  void timesAndCountsAttemptsFromZeroForTheGroupsWithMost() {
    String line = "blipmq_subscription_%s{pattern=\"mail\",subscription=\"%s\"%s}";
    assertThat(samples())
        .containsEntry(line.formatted("wait_seconds_sum", "mailer", ""), 40.0)
        .containsEntry(line.formatted("run_seconds_bucket", "mailer", ",le=\"0.1\""), 0.0)
        .containsEntry(line.formatted("run_seconds_bucket", "mailer", ",le=\"0.25\""), 2.0)
        .doesNotContainKey(line.formatted("wait_seconds_sum", "archive", ""));

    String group = "blipmq_subscription_%s_attempts_total{pattern=\"%s\",subscription=\"%s\"}";

    assertThat(samples())
        .containsEntry(group.formatted("failed", "mail", "mailer"), 30.0)
        .containsEntry(group.formatted("successful", "mail", "mailer"), 2.0)
        .containsEntry(group.formatted("failed", "orders", "billing"), 0.0)
        .doesNotContainKey(group.formatted("failed", "mail", "archive"));
  }

  @Test
  void showsTheFiguresUnderTheirFixedNames() {
    Map<String, Double> samples = samples();

    assertThat(samples)
        .containsEntry("topics", 11.0)
        .containsEntry("subscribers", 12.0)
        .containsEntry("blipmq_connector_up{kind=\"bridge\",name=\"shop\"}", 1.0)
        .containsEntry("blipmq_connector_sent_total{kind=\"bridge\",name=\"shop\"}", 51.0)
        .containsEntry("blipmq_connector_received_total{kind=\"bridge\",name=\"shop\"}", 52.0)
        .containsEntry("blipmq_connector_failed_total{kind=\"bridge\",name=\"shop\"}", 53.0)
        .containsEntry("blipmq_connector_sessions_lost_total{kind=\"bridge\",name=\"shop\"}", 54.0)
        .containsEntry("blipmq_connector_dropped_total{kind=\"bridge\",name=\"shop\"}", 56.0)
        .containsEntry("blipmq_connector_lag_seconds{kind=\"bridge\",name=\"shop\"}", 57.0)
        .containsEntry("blipmq_connector_warnings{kind=\"bridge\",name=\"shop\"}", 55.0)
        .containsEntry("messages_published_total", 113.0)
        .containsEntry("messages_delivered_total", 114.0)
        .containsEntry("messages_inflight", 15.0)
        .containsEntry("wal_appends_total", 21.0)
        .containsEntry("wal_bytes_total", 22.0)
        .containsEntry("blipmq_published", 113.0)
        .containsEntry("blipmq_enqueued", 113.0)
        .containsEntry("blipmq_dropped_ttl", 16.0)
        .containsEntry("blipmq_dropped_sub_queue_full", 17.0)
        .containsEntry("blipmq_dropped_capacity_total", 10.0)
        .containsEntry("blipmq_dropped_retention_total", 4.0)
        .containsEntry("blipmq_dropped_memory_total", 3.0)
        .containsEntry("blipmq_published_per_second", 1.5)
        .containsEntry("blipmq_delivered_per_second", 2.5)
        .containsEntry("blipmq_flush_bytes", 102.0)
        .containsEntry("blipmq_flush_batches", 34.0)
        .containsEntry("blipmq_connections", 31.0)
        .containsEntry("blipmq_mqtt_sessions", 36.0)
        .containsEntry("blipmq_mqtt_sessions_limit", 66.0)
        .containsEntry("blipmq_memory_state_limit_bytes", 65.0)
        .containsEntry("blipmq_mqtt_sessions_refused_total", 37.0)
        .containsEntry("blipmq_mqtt_queue_dropped_total", 38.0)
        .containsEntry("blipmq_mqtt_refused_unanswered_total", 42.0)
        .containsEntry("blipmq_authentication_failures_total", 39.0)
        .containsEntry("blipmq_requests_not_permitted_total", 40.0)
        .containsEntry("blipmq_dropped_not_permitted_total", 41.0)
        .containsEntry("blipmq_wal_fsync_seconds_bucket{le=\"0.001\"}", 4.0)
        .containsEntry("blipmq_wal_fsync_seconds_bucket{le=\"0.002\"}", 4.0)
        .containsEntry("blipmq_wal_fsync_seconds_bucket{le=\"+Inf\"}", 7.0)
        .containsEntry("blipmq_wal_fsync_seconds_sum", 2.5)
        .containsEntry("blipmq_wal_fsync_seconds_count", 7.0)
        .containsEntry("blipmq_wal_fsync_max_seconds", 0.026)
        .containsEntry("blipmq_wal_healthy", 1.0)
        .containsEntry("blipmq_wal_stored_bytes", 27.0)
        .containsEntry("blipmq_wal_limit_bytes", 28_000.0)
        .containsEntry("blipmq_wal_unneeded_bytes", 29.0)
        .containsEntry("blipmq_wal_compactions_total", 32.0)
        .containsEntry("blipmq_wal_compaction_written_bytes_total", 33.0)
        .containsEntry("blipmq_wal_compaction_freed_bytes_total", 34.0)
        .containsEntry("blipmq_wal_since_checkpoint_bytes", 30.0)
        .containsEntry("blipmq_memory_used_bytes", 18.0)
        .containsEntry("blipmq_memory_limit_bytes", 19.0)
        .containsKeys("jvm_heap_used_bytes", "process_start_time_seconds");
  }

  @Test
  void showsTheCluster() {
    assertThat(samples())
        .containsEntry("blipmq_cluster_role{role=\"leader\"}", 1.0)
        .containsEntry("blipmq_cluster_role{role=\"follower\"}", 0.0)
        .containsEntry("blipmq_cluster_caught_up", 1.0)
        .containsEntry("blipmq_cluster_nodes", 3.0)
        .containsEntry("blipmq_cluster_term", 51.0)
        .containsEntry("blipmq_cluster_committed_index", 52.0)
        .containsEntry("blipmq_cluster_applied_index", 53.0)
        .containsEntry("blipmq_cluster_elections_total", 54.0)
        .containsEntry("blipmq_cluster_batch_records_count", 55.0)
        .containsEntry("blipmq_cluster_batch_records_sum", 56.0)
        .containsEntry("blipmq_cluster_commit_seconds_bucket{le=\"0.002\"}", 3.0)
        .containsEntry("blipmq_cluster_raft_log_bytes", 57.0)
        .containsEntry("blipmq_cluster_copy_bytes", 58.0)
        .containsEntry("blipmq_cluster_lag_entries{node=\"n2\"}", 59.0)
        .containsEntry("blipmq_cluster_clock_skew_seconds{node=\"n2\"}", -1.5);
  }

  @Test
  void isTextThatPrometheusReads() {
    stats.topics.add(FixedStats.topic("a\"b\\c\nd", "g", 1, Duration.ofMillis(1_500)));
    String family = "";
    Set<String> families = new HashSet<>();
    for (String line : metrics().lines().toList()) {
      if (line.startsWith("# HELP ")) {
        family = line.split(" ", 4)[2];
        assertThat(families.add(family)).as("%s comes once", family).isTrue();
      } else if (line.startsWith("# TYPE ")) {
        assertThat(line).matches("# TYPE " + family + " (counter|gauge|histogram|summary)");
      } else {
        Matcher sample = SAMPLE.matcher(line);
        assertThat(sample.matches()).as(line).isTrue();
        assertThat(sample.group(1)).startsWith(family);
        assertThat(Double.parseDouble(sample.group(3))).isFinite();
      }
    }
    assertThat(metrics()).endsWith("\n");
  }

  @Test
  void isDegradedWhileTheMemoryForStateIsFull() {
    assertThat(
            text(
                StatusPages.health(
                    ServerState.RUNNING,
                    MessageLog.Health.OK,
                    List.of(),
                    Map.of("memory", "new topics are refused"),
                    SINGLE,
                    Map.of())))
        .contains("\"status\":\"degraded\"", "\"memory\":{\"reason\":\"new topics are refused\"}");
  }

  @Test
  void reportsStallsAndDroppedLogLines() {
    Response health =
        StatusPages.health(
            ServerState.RUNNING,
            MessageLog.Health.OK,
            List.of(),
            Map.of(),
            SINGLE,
            PROCESS.stalls());

    assertThat(health.status().code()).isEqualTo(200);
    assertThat(text(health))
        .startsWith("{\"status\":\"degraded\"")
        .contains("\"stalled\":{\"journal\":\"the journal has made no progress for 12 seconds");
    assertThat(metrics())
        .contains(
            "blipmq_stalled_seconds{part=\"journal\"} 12\n",
            "blipmq_stalled_seconds{part=\"event_loop\"} 0\n",
            "blipmq_log_lines_dropped_total 7\n");
  }

  @Test
  void namesAbsentSessions() {
    assertThat(metrics())
        .contains("blipmq_mqtt_absent_session_held_bytes{client=\"tablet\"} 4096\n");
  }

  @Test
  void isDescribedInTheDocsFamilyByFamily() throws Exception {
    String table =
        Files.readString(Path.of("../../docs/monitoring.md"))
            .split("## /metrics", 2)[1]
            .split("\n## ", 2)[0];
    List<String> described =
        Pattern.compile("`([a-z_]+)`")
            .matcher(
                table
                    .lines()
                    .filter(line -> line.startsWith("| `"))
                    .map(line -> line.split("\\|", 4)[1])
                    .collect(Collectors.joining()))
            .results()
            .map(result -> result.group(1))
            .toList();
    List<String> families =
        metrics()
            .lines()
            .filter(line -> line.startsWith("# TYPE "))
            .map(line -> line.split(" ", 4)[2])
            .toList();

    assertThat(described)
        .containsExactlyInAnyOrderElementsOf(
            families.stream()
                .filter(name -> !families.contains("blipmq_" + name))
                .filter(name -> !families.contains(name + "_total"))
                .toList());
  }

  @Test
  void eachNameWithoutAPrefixIsThereWithOneToo() {
    Map<String, Double> samples = samples();

    assertThat(samples)
        .containsEntry("blipmq_topics", 11.0)
        .containsEntry("blipmq_messages_published_total", 113.0)
        .containsEntry("blipmq_wal_fsync_seconds_bucket{le=\"+Inf\"}", 7.0);
    samples.forEach((name, value) -> {
      if (!name.matches("(blipmq|jvm|process)_.*")) {
        assertThat(samples).containsEntry("blipmq_" + name, value);
      }
    });
  }

  @Test
  void leavesOutMessagesThatAreNotVisibleYet() {
    stats.topics.add(FixedStats.topic("a", "g", 1, Duration.ZERO));

    assertThat(samples())
        .containsEntry("blipmq_enqueued", 109.0)
        .containsEntry("blipmq_messages_delayed", 4.0);
  }

  @Test
  void showsTheSubscriptionsThatAreFarthestBehind() {
    stats.topics.add(FixedStats.topic("near", "g", 1, Duration.ofMillis(1_500)));
    stats.topics.add(FixedStats.topic("far", "g", 30, Duration.ofSeconds(9)));
    stats.topics.add(FixedStats.topic("middle", "#7", 20, Duration.ofMillis(2_500)));

    assertThat(samples())
        .containsEntry("blipmq_subscriptions_not_shown", 1.0)
        .containsEntry(
            "blipmq_subscription_lag{topic=\"far\",pattern=\"far\",subscription=\"g\"}", 30.0)
        .containsEntry(
            "blipmq_subscription_oldest_unsettled_seconds"
                + "{topic=\"middle\",pattern=\"middle\",subscription=\"#7\"}",
            2.5)
        .doesNotContainKey(
            "blipmq_subscription_lag{topic=\"near\",pattern=\"near\",subscription=\"g\"}");
  }

  @Test
  void showsTheSubscriptionsThatPinMostWhateverTheirLag() {
    stats.topics.add(FixedStats.topic("a", "g", 30, Duration.ZERO, 1));
    stats.topics.add(FixedStats.topic("b", "g", 20, Duration.ZERO, 2));
    stats.topics.add(FixedStats.topic("c", "g", 1, Duration.ZERO, 3));

    assertThat(samples())
        .containsEntry(
            "blipmq_subscription_pinned_bytes{topic=\"c\",pattern=\"c\",subscription=\"g\"}", 3.0)
        .doesNotContainKey(
            "blipmq_subscription_pinned_bytes{topic=\"a\",pattern=\"a\",subscription=\"g\"}");
  }

  @Test
  void showsTheTopicsThatMostWasPublishedTo() {
    stats.topics.add(FixedStats.topic("idle", 7));
    stats.topics.add(FixedStats.topic("busy", 9_000));
    stats.topics.add(FixedStats.topic("quiet", 80));

    assertThat(samples())
        // Eight of the broker's eleven topics rest.
        .containsEntry("blipmq_topics_not_shown", 9.0)
        .containsEntry("blipmq_topic_published_total{topic=\"busy\"}", 9_000.0)
        .containsEntry("blipmq_topic_messages{topic=\"busy\"}", 10.0)
        .containsEntry("blipmq_topic_bytes{topic=\"busy\"}", 1_000.0)
        .containsEntry("blipmq_topic_publishers{topic=\"quiet\"}", 6.0)
        .containsEntry("blipmq_topic_subscriptions{topic=\"quiet\"}", 1.0)
        .containsEntry("blipmq_topic_dropped_total{topic=\"busy\",reason=\"capacity\"}", 41.0)
        .containsEntry("blipmq_topic_dropped_total{topic=\"busy\",reason=\"retention\"}", 42.0)
        .containsEntry("blipmq_topic_dropped_total{topic=\"busy\",reason=\"memory\"}", 43.0)
        .containsEntry("blipmq_topic_dropped_total{topic=\"busy\",reason=\"ttl\"}", 44.0)
        .doesNotContainKey("blipmq_topic_published_total{topic=\"idle\"}");
  }

  @Test
  void isHealthyAndReadyWhileRunning() {
    Response healthy =
        StatusPages.health(
            ServerState.RUNNING, MessageLog.Health.OK, List.of(), Map.of(), SINGLE, Map.of());
    Response ready = StatusPages.readiness(ServerState.RUNNING, MessageLog.Health.OK, SINGLE);

    assertThat(healthy.status().code()).isEqualTo(200);
    assertThat(text(healthy))
        .isEqualTo(
            "{\"status\":\"ok\",\"state\":\"running\","
                + "\"journal\":{\"healthy\":true,\"reason\":\"\",\"damages\":[]}}\n");
    assertThat(ready.status().code()).isEqualTo(200);
    assertThat(text(ready)).isEqualTo("{\"ready\":true}\n");
  }

  @Test
  void isAliveButNotReadyWithoutItsJournal() {
    stats.health = new MessageLog.Health(false, "disk \"full\"");
    assertThat(StatusPages.leadership(ServerState.RUNNING, stats.health, SINGLE).status().code())
        .as("consumers must get in to make room")
        .isEqualTo(200);
    Response alive =
        StatusPages.health(
            ServerState.RUNNING, stats.health, List.of(), Map.of(), SINGLE, Map.of());
    Response notReady = StatusPages.readiness(ServerState.RUNNING, stats.health, SINGLE);

    assertThat(alive.status().code()).isEqualTo(200);
    assertThat(text(alive))
        .contains("\"status\":\"degraded\"", "\"healthy\":false", "disk \\\"full\\\"");
    assertThat(notReady.status().code()).isEqualTo(503);
    assertThat(text(notReady)).contains("the journal is not accepting messages: disk");
    assertThat(samples()).containsEntry("blipmq_wal_healthy", 0.0);
  }

  @Test
  void staysDegradedAsLongAsDamageIsSetAside() {
    stats.damagedStretches = 1;
    List<Damage> damages = List.of(new Damage(7, 32, 9, 2));

    assertThat(
            text(
                StatusPages.health(
                    ServerState.RUNNING,
                    MessageLog.Health.OK,
                    damages,
                    Map.of(),
                    SINGLE,
                    Map.of())))
        .contains("\"status\":\"degraded\"", "\"healthy\":true", "records 9 to 10 are lost\"]");
    assertThat(samples()).containsEntry("blipmq_wal_damaged_stretches", 1.0);
  }

  @Test
  void isNotReadyWhileStartingAndStopping() {
    for (ServerState state : List.of(ServerState.STARTING, ServerState.STOPPING)) {
      Response ready = StatusPages.readiness(state, MessageLog.Health.OK, SINGLE);

      assertThat(ready.status().code()).isEqualTo(503);
      assertThat(text(ready)).contains("the broker is " + state.text());
    }
  }

  @Test
  void hasNoFiguresBeforeItHasStarted() {
    assertThat(new StatusPages(2, 2).metrics().status().code()).isEqualTo(503);
  }

  @Test
  void aNodeThatFollowsShowsTheClusterAndIsReadyButDoesNotLead() {
    ClusterView follower =
        FixedStats.cluster(Standing.Role.FOLLOWER, Optional.of("n2"), Optional.empty());
    StatusPages pages = new StatusPages(2, 2);
    pages.cluster(() -> follower);

    assertThat(text(pages.metrics()))
        .contains("blipmq_cluster_role{role=\"follower\"} 1\n", "process_start_time_seconds")
        .doesNotContain("blipmq_published");
    Optional<ClusterView> cluster = Optional.of(follower);
    MessageLog.Health ok = MessageLog.Health.OK;
    assertThat(StatusPages.readiness(ServerState.FOLLOWING, ok, cluster).status().code())
        .isEqualTo(200);
    Response leads = StatusPages.leadership(ServerState.FOLLOWING, ok, cluster);
    assertThat(leads.status().code()).isEqualTo(503);
    assertThat(text(leads)).contains("n2 at n2:7878 leads the cluster");
    assertThat(
            text(
                StatusPages.health(
                    ServerState.FOLLOWING, ok, List.of(), Map.of(), cluster, Map.of())))
        .contains(
            "\"status\":\"ok\",\"state\":\"following\"",
            "\"cluster\":{\"node\":\"n1\",\"role\":\"follower\",\"leader\":\"n2\",\"reason\":\"\"}");
  }

  @Test
  void aSilentOrLaggingNodeShowsInHealthFindingsAndMetrics() {
    var behind = new NodeStats.OtherNode(9, Duration.ZERO, 61, false);
    ClusterView view =
        FixedStats.cluster(
            Standing.Role.LEADER, Optional.of("n1"), Optional.empty(), Map.of("n2", behind));
    MessageLog.Health ok = MessageLog.Health.OK;

    Response health =
        StatusPages.health(
            ServerState.RUNNING, ok, List.of(), Map.of(), Optional.of(view), Map.of());
    assertThat(health.status().code()).isEqualTo(200);
    assertThat(text(health))
        .contains("degraded", "n2 has not caught up", "n1 gets no response from n3");
    assertThat(StatusPages.readiness(ServerState.RUNNING, ok, Optional.of(view)).status().code())
        .isEqualTo(200);
    List<Finding> findings = new ArrayList<>();
    new ClusterCheck(() -> LEADER).run(findings::add);
    new ClusterCheck(() -> view).run(findings::add);
    assertThat(findings)
        .extracting(Finding::title)
        .containsExactly("Node n2 is behind", "Node n3 is not responding");
    assertThat(page.text(stats.figures(), Optional.of(view), PROCESS))
        .contains(
            "blipmq_cluster_healthy 0\n",
            "blipmq_cluster_node_up{node=\"n2\"} 1\n",
            "blipmq_cluster_node_up{node=\"n3\"} 0\n",
            "blipmq_cluster_node_caught_up{node=\"n2\"} 0\n");
    assertThat(samples()).containsEntry("blipmq_cluster_healthy", 1.0);
  }

  @Test
  void aNodeWithAFullJournalStaysReadyForConsumers() {
    var full = new MessageLog.Health(false, "the journal is full");
    assertThat(
            StatusPages.readiness(ServerState.RUNNING, full, Optional.of(LEADER)).status().code())
        .isEqualTo(200);
  }

  @Test
  void eachCounterHasANameThatEndsInTotal() {
    Map<String, Double> samples = samples();
    List<String> old =
        metrics()
            .lines()
            .filter(line -> line.matches("# TYPE \\S+(?<!_total) counter"))
            .map(line -> line.split(" ", 4)[2])
            .toList();

    assertThat(old)
        .containsExactlyInAnyOrder(
            "blipmq_published",
            "blipmq_enqueued",
            "blipmq_dropped_ttl",
            "blipmq_dropped_sub_queue_full",
            "blipmq_flush_bytes",
            "blipmq_flush_batches");
    old.forEach(name -> assertThat(samples).containsEntry(name + "_total", samples.get(name)));
  }

  @Test
  void tellsLoadBalancersWhichNodeLeads() {
    MessageLog.Health ok = MessageLog.Health.OK;
    for (Optional<ClusterView> cluster : List.of(SINGLE, Optional.of(LEADER))) {
      assertThat(StatusPages.leadership(ServerState.RUNNING, ok, cluster).status().code())
          .isEqualTo(200);
      assertThat(StatusPages.leadership(ServerState.STOPPING, ok, cluster).status().code())
          .isEqualTo(503);
    }
    var full = new MessageLog.Health(false, "the disk is full");
    assertThat(
            StatusPages.leadership(ServerState.RUNNING, full, Optional.of(LEADER)).status().code())
        .isEqualTo(200);
  }

  @Test
  void aNodeIsNotReadyWhileItIsBehindOrHearsNobody() {
    Map<ClusterView, String> reasons =
        Map.of(
            FixedStats.cluster(Standing.Role.CANDIDATE, Optional.empty(), Optional.empty()),
            "it cannot reach a leader; a leader requires more than half of the 3 nodes"
                + " to be connected",
            FixedStats.cluster(
                Standing.Role.FOLLOWER, Optional.of("n2"), Optional.of("it copies the journal")),
            "it copies the journal");
    reasons.forEach((view, reason) -> {
      Optional<ClusterView> cluster = Optional.of(view);
      Response ready = StatusPages.readiness(ServerState.FOLLOWING, MessageLog.Health.OK, cluster);
      assertThat(ready.status().code()).isEqualTo(503);
      assertThat(text(ready)).contains(reason);
      assertThat(
              text(
                  StatusPages.health(
                      ServerState.FOLLOWING,
                      MessageLog.Health.OK,
                      List.of(),
                      Map.of(),
                      cluster,
                      Map.of())))
          .contains("\"status\":\"degraded\"", reason);
    });
  }

  private Map<String, Double> samples() {
    Map<String, Double> samples = new HashMap<>();
    for (String line : metrics().lines().toList()) {
      if (!line.startsWith("#")) {
        int space = line.lastIndexOf(' ');
        samples.put(line.substring(0, space), Double.valueOf(line.substring(space + 1)));
      }
    }
    return samples;
  }

  private String metrics() {
    return page.text(stats.figures(), Optional.of(LEADER), PROCESS);
  }

  private static String text(Response response) {
    return response.content().toString(StandardCharsets.UTF_8);
  }
}
