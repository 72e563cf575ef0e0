package io.blipmq.cli.cluster;

import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Interruption;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Supervises the nodes of {@code blipmq cluster demo}: announces the leader, and restarts nodes
 * that were killed. One thread.
 */
final class DemoCluster {
  private static final long POLL_NANOS = 20_000_000;
  private static final long LEADER_POLL_NANOS = 1_000_000_000;
  private static final double NANOS_PER_SECOND = 1e9;

  private final List<DemoNode> nodes;
  private final DemoGuard guard;
  private final PrintStream out;
  private final Duration pause;

  /** The nodes that have exited, with the time of their exit. */
  private final Map<DemoNode, Long> ended = new LinkedHashMap<>();

  private @Nullable DemoNode leader;
  private boolean hadLeader;

  /** The process id of the most recent leader. */
  private long leaderId;

  private long leaderSeen;
  private long leaderLost;

  /**
   * Creates the supervisor without starting any node.
   *
   * @param pause how long to wait before restarting a node
   */
  DemoCluster(List<DemoNode> nodes, DemoGuard guard, PrintStream out, Duration pause) {
    this.nodes = List.copyOf(nodes);
    this.guard = guard;
    this.out = out;
    this.pause = pause;
  }

  /**
   * Starts the nodes, and stops them when an interruption is requested.
   *
   * @param ready called with the first leader
   */
  void run(Interruption interruption, Consumer<DemoNode> ready) throws IOException {
    try {
      for (DemoNode node : nodes) {
        start(node);
      }
      while (!interruption.requested()) {
        detectStoppedNodes();
        startAgain();
        detectLeader(ready);
        LockSupport.parkNanos(POLL_NANOS);
      }
      tell("Stopping all nodes ...");
    } finally {
      end();
    }
  }

  private void start(DemoNode node) throws IOException {
    node.start();
    guard.watch(alive().map(DemoNode::id).toList());
  }

  private Stream<DemoNode> alive() {
    return nodes.stream().filter(DemoNode::isAlive);
  }

  private void detectStoppedNodes() throws IOException {
    for (DemoNode node : nodes) {
      if (!node.isAlive() && !ended.containsKey(node)) {
        if (!hadLeader) {
          throw new CommandException(
              ExitCode.FAILED, node.name() + " failed to start; see its log above");
        }
        ended.put(node, System.nanoTime());
        guard.watch(alive().map(DemoNode::id).toList());
        tell("%s has stopped; restarting it in %d s.".formatted(node.name(), pause.toSeconds()));
      }
    }
  }

  private void startAgain() throws IOException {
    for (Map.Entry<DemoNode, Long> each : List.copyOf(ended.entrySet())) {
      if (System.nanoTime() - each.getValue() >= pause.toNanos()) {
        DemoNode node = each.getKey();
        tell("Restarting %s.".formatted(node.name()));
        ended.remove(node);
        start(node);
      }
    }
  }

  private void detectLeader(Consumer<DemoNode> ready) {
    long now = System.nanoTime();
    DemoNode last = leader;
    if (last != null) {
      if (last.isAlive() && now - leaderSeen < LEADER_POLL_NANOS) {
        return;
      }
      if (last.isAlive() && last.leads()) {
        leaderSeen = now;
        return;
      }
      leader = null;
      leaderLost = now;
    }
    Optional<DemoNode> found = alive().filter(DemoNode::leads).findFirst();
    // The first node founds the cluster; wait until the others have joined it.
    if (found.isEmpty() || (!hadLeader && found.get().members() < nodes.size())) {
      return;
    }
    DemoNode next = found.get();
    leader = next;
    leaderSeen = System.nanoTime();
    if (!hadLeader) {
      hadLeader = true;
      ready.accept(next);
    } else if (next.id() != leaderId) {
      double seconds = (leaderSeen - leaderLost) / NANOS_PER_SECOND;
      tell(
          "%s is now the leader, after %.1f s. To kill it: kill -9 %d"
              .formatted(next.name(), seconds, next.id()));
    }
    leaderId = next.id();
  }

  private void end() {
    // Clear the interrupt that requested the stop, so that this thread can wait for the nodes.
    boolean interrupted = Thread.interrupted();
    List<DemoNode> running = alive().toList();
    running.forEach(DemoNode::end);
    for (DemoNode node : running) {
      try {
        node.await();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Prints a notice between empty lines, so that it stands out from the nodes' logs. */
  private void tell(String words) {
    out.println("\n" + words + "\n");
  }
}
