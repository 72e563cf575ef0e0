package io.blipmq.server.operations;

import io.blipmq.cluster.Change;
import io.blipmq.cluster.NodeStats.State;
import io.blipmq.server.metrics.ClusterView;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/** The cluster that the daemon is a node of. Any thread. */
public interface Cluster {
  /**
   * Returns this node's current view.
   *
   * @throws io.blipmq.api.BlipException.ShuttingDown if the node has not joined yet
   */
  ClusterView view();

  /**
   * Requests a change of the leader or the members. The future completes when it has taken effect.
   */
  CompletableFuture<Void> change(Change wanted);

  /**
   * Blocks until a node answers health checks. A node that has just been added or started counts as
   * silent until the next check, so one check is not enough to call it dead.
   *
   * @param node its name, or empty for any other node
   * @return false if it was silent for the whole timeout
   */
  default boolean hearsFrom(String node, Duration timeout) {
    long began = System.nanoTime();
    while (isSilent(view().others(), node)) {
      if (System.nanoTime() - began >= timeout.toNanos()) {
        return false;
      }
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
    return true;
  }

  private static boolean isSilent(Map<String, State> others, String node) {
    return node.isEmpty()
        ? !others.isEmpty() && others.values().stream().allMatch(State.SILENT::equals)
        : others.get(node) == State.SILENT;
  }
}
