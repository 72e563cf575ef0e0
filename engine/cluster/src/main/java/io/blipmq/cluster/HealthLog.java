package io.blipmq.cluster;

import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.NodeStats.State;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Logs when another node falls silent, falls behind or recovers, and when the nodes' releases,
 * clocks or keys differ. One thread, once a second.
 */
final class HealthLog {
  private static final Logger LOG = Logger.of(HealthLog.class);

  /** A state is logged after this many consecutive checks, so that elections go unreported. */
  private static final int CHECKS = 3;

  private final Map<String, History> nodes = new HashMap<>();
  private Optional<String> mismatch = Optional.empty();

  private static final class History {
    State logged = State.OK;
    State last = State.OK;
    int checks;
  }

  /** Compares the states of all other members with earlier checks, and logs the changes. */
  void check(Map<String, State> states, Optional<String> newMismatch) {
    nodes.keySet().retainAll(states.keySet());
    states.forEach((node, state) -> {
      History history = nodes.computeIfAbsent(node, ignored -> new History());
      history.checks = state == history.last ? history.checks + 1 : 1;
      history.last = state;
      if (history.checks == CHECKS && state != history.logged) {
        history.logged = state;
        log(node, state);
      }
    });
    if (newMismatch.isPresent() && mismatch.isEmpty()) {
      LOG.warn("event=cluster_nodes_differ reason=\"{}\"", newMismatch.get());
    }
    mismatch = newMismatch;
  }

  private static void log(String node, State state) {
    switch (state) {
      case SILENT -> LOG.warn("event=cluster_node_silent node={}", node);
      case BEHIND -> LOG.warn("event=cluster_node_behind node={}", node);
      case OK -> LOG.info("event=cluster_node_recovered node={}", node);
    }
  }
}
