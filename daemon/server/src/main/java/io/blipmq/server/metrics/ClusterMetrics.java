package io.blipmq.server.metrics;

import io.blipmq.cluster.NodeStats;
import io.blipmq.cluster.NodeStats.OtherNode;
import io.blipmq.cluster.Standing;
import java.util.Map;
import java.util.TreeMap;

/** Writes the cluster metrics that each node reports. */
final class ClusterMetrics {
  private static final String PREFIX = "blipmq_cluster_";
  private static final double NANOS = 1e9;

  private ClusterMetrics() {}

  static void write(Exposition out, ClusterView view) {
    Standing standing = view.standing();
    NodeStats stats = view.stats();
    String role = PREFIX + "role";
    out.family(
        role, Exposition.Type.GAUGE, "1 for the node's current role, 0 for the other roles.");
    for (Standing.Role each : Standing.Role.values()) {
      out.sample(role, each == standing.role() ? 1 : 0, "role", ClusterView.text(each));
    }
    out.gauge(
            PREFIX + "caught_up",
            "1 if the node is in contact with a leader and has all committed entries.",
            stats.caughtUp() ? 1 : 0)
        .gauge(
            PREFIX + "nodes", "Nodes of the cluster, this one included.", standing.members().size())
        .gauge(PREFIX + "term", "The current election term.", standing.term())
        .gauge(
            PREFIX + "committed_index",
            "Index of the last log entry stored by a majority.",
            standing.committed().index())
        .gauge(
            PREFIX + "applied_index",
            "Index of the last log entry that this node has applied.",
            standing.applied().index())
        .counter(PREFIX + "elections_total", "Leader changes.", stats.elections())
        .gauge(
            PREFIX + "raft_log_bytes", "Disk space used by the replicated log.", stats.logBytes())
        .gauge(
            PREFIX + "copy_bytes",
            "Bytes copied from other nodes' journals since the start.",
            stats.copiedBytes());
    out.histogram(
        PREFIX + "commit_seconds", "Time until a majority had stored an entry.", stats.commits());
    String batch = PREFIX + "batch_records";
    out.family(batch, Exposition.Type.SUMMARY, "Records in the entries that this node proposed.")
        .sample(batch + "_sum", stats.records())
        .sample(batch + "_count", stats.batches());
    out.gauge(
        PREFIX + "healthy",
        "1 if this node sees no problem with the cluster.",
        view.problems().isEmpty() ? 1 : 0);
    String up = PREFIX + "node_up";
    out.family(up, Exposition.Type.GAUGE, "1 if the other node responds to this one.");
    view.others()
        .forEach(
            (name, state) -> out.sample(up, state == NodeStats.State.SILENT ? 0 : 1, "node", name));
    String caughtUp = PREFIX + "node_caught_up";
    out.family(caughtUp, Exposition.Type.GAUGE, "1 if the other node responds and is caught up.");
    view.others()
        .forEach((name, state) ->
            out.sample(caughtUp, state == NodeStats.State.OK ? 1 : 0, "node", name));
    others(out, new TreeMap<>(stats.others()));
  }

  private static void others(Exposition out, Map<String, OtherNode> others) {
    String lag = PREFIX + "lag_entries";
    out.family(lag, Exposition.Type.GAUGE, "Entries that another node has not applied yet.");
    others.forEach((name, other) -> out.sample(lag, other.lagEntries(), "node", name));
    String skew = PREFIX + "clock_skew_seconds";
    out.family(skew, Exposition.Type.GAUGE, "How far another node's clock is ahead.");
    others.forEach(
        (name, other) -> out.sample(skew, other.clockSkew().toNanos() / NANOS, "node", name));
  }
}
