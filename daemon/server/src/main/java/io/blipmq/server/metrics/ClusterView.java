package io.blipmq.server.metrics;

import io.blipmq.cluster.ClusterNode;
import io.blipmq.cluster.NodeStats;
import io.blipmq.cluster.Standing;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A cluster as one of its nodes sees it.
 *
 * @param node the node's name
 * @param leaderAddress where clients reach the leader, if there is one
 */
public record ClusterView(
    String node, Standing standing, Optional<String> leaderAddress, NodeStats stats) {
  /** Returns the node's current view. */
  public static ClusterView of(String name, ClusterNode node) {
    return new ClusterView(name, node.standing(), node.leaderAddress(), node.stats());
  }

  /** Returns the role's name as the status pages and metrics write it. */
  public static String text(Standing.Role role) {
    return role.name().toLowerCase(Locale.ROOT);
  }

  /**
   * Something that is wrong with the cluster.
   *
   * @param code the code of its finding
   * @param text what is wrong and, after a semicolon, what to do
   */
  public record Problem(String code, String title, String text) {}

  /** Returns the states of the other members, by name. */
  public SortedMap<String, NodeStats.State> others() {
    SortedMap<String, NodeStats.State> states = new TreeMap<>();
    standing.members().forEach(member -> states.put(member.node(), stats.state(member.node())));
    states.remove(node);
    return states;
  }

  /** Returns all that is wrong, this node's own problem first; empty if the cluster is healthy. */
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    stats
        .problem()
        .or(this::behind)
        .ifPresent(text ->
            problems.add(new Problem("cluster-degraded", "The cluster needs attention", text)));
    others()
        .forEach((name, state) -> {
          switch (state) {
            case SILENT ->
                problems.add(
                    new Problem(
                        "cluster-node-silent",
                        "Node " + name + " is not responding",
                        ("%s gets no response from %s; start that node or repair the network before"
                                + " another node fails")
                            .formatted(node, name)));
            case BEHIND ->
                problems.add(
                    new Problem(
                        "cluster-node-behind",
                        "Node " + name + " is behind",
                        name
                            + " has not caught up with the leader; if it does not, check its log,"
                            + " disk and network"));
            case OK -> {}
          }
        });
    return problems;
  }

  /** Returns why the node is not caught up, or empty if it is. */
  Optional<String> behind() {
    if (stats.caughtUp()) {
      return Optional.empty();
    }
    return stats
        .problem()
        .or(() ->
            Optional.of(
                standing.leader().isPresent()
                    ? "it has not caught up with " + standing.leader().get() + " yet"
                    : "it cannot reach a leader; a leader requires more than half of the "
                        + standing.members().size()
                        + " nodes to be connected"));
  }

  /** Describes the current leader in a sentence. */
  String leader() {
    return standing
        .leader()
        .map(name ->
            name + leaderAddress.map(address -> " at " + address).orElse("") + " leads the cluster")
        .orElse("the cluster has no leader at the moment");
  }
}
