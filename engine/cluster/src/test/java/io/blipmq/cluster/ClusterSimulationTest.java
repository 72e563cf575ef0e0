package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.delivery.tail.TailPath;
import io.blipmq.core.registry.LightTopics;
import io.blipmq.core.registry.RestingTopics;
import io.blipmq.core.topic.HistoryRing;
import io.blipmq.journal.SimulationThread;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.workload.OrderWorkload;
import io.blipmq.journal.workload.PatternWorkload;
import io.blipmq.journal.workload.RingWorkload;
import io.blipmq.testkit.Sizes;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Whole clusters in {@link ClusterSimulation}. Goes on behind a failure, which names its seed:
 * {@code -Dblipmq.seed=N} replays that one and says what happens; {@code -Dblipmq.seeds=FROM-TO}
 * runs a range.
 */
@Tag("expects:backlog_unreadable")
@Tag("expects:cluster_entry_failed")
@Tag("expects:cluster_journal_damaged")
@Tag("expects:cluster_journal_diverged")
@Tag("expects:journal_close_failed")
@Tag("expects:journal_damaged")
@Tag("expects:journal_end_lost")
@Tag("expects:journal_failed")
@Tag("expects:journal_messages_lost")
@Tag("expects:journal_read_failed")
@Tag("expects:journal_reclaim_failed")
final class ClusterSimulationTest {
  private static final int STANDARD_HISTORIES = 230;
  private static final int HISTORIES = Sizes.count(STANDARD_HISTORIES, 10_000);
  private static final int MAX_FAILURES = 100;

  private final Queue<AssertionError> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger overlaps = new AtomicInteger();
  private final AtomicInteger majoritiesRepaired = new AtomicInteger();
  private final Set<Enum<?>> reached = ConcurrentHashMap.newKeySet();

  @Test
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void keepsItsPromisesInRandomHistories() {

    SimulationThread.runAll(() ->
        SimulationTrace.seeds(HISTORIES)
            .filter(ignored -> failures.size() < MAX_FAILURES)
            .forEach(this::run));
    if (!failures.isEmpty()) {
      String all = failures.stream().map(Throwable::getMessage).collect(Collectors.joining("\n"));
      throw new AssertionError(all, failures.peek());
    }
    if (System.getProperty("blipmq.seed") == null
        && SimulationTrace.seeds(HISTORIES).count() >= STANDARD_HISTORIES) {
      assertThat(overlaps).as("histories with an overlap of leaders").hasValueGreaterThan(10);
      assertThat(majoritiesRepaired)
          .as("histories with two repaired nodes")
          .hasValueGreaterThan(10);
      assertThat(reached).contains(HistoryRing.Path.values()).contains(RingWorkload.Path.values());
      assertThat(reached)
          .contains(RestingTopics.Path.values())
          .contains(LightTopics.Path.values())
          .contains(TailPath.DELIVERED_LIGHT)
          .contains(OrderWorkload.Path.values())
          .contains(PatternWorkload.Path.values());
    }
  }

  private void run(long seed) {
    try {
      var simulation = new ClusterSimulation(seed);
      SimulationTrace.digesting("seed=" + seed, () -> SimulationThread.history(simulation::run));
      reached.addAll(SimulationThread.current().reached());
      overlaps.addAndGet(simulation.hasOverlapped() ? 1 : 0);
      majoritiesRepaired.addAndGet(simulation.repairedNodes() > 1 ? 1 : 0);
    } catch (RuntimeException | AssertionError e) {
      String failure = "-Dblipmq.seed=" + seed + ": " + e.getMessage();
      System.out.println(failure);
      failures.add(new AssertionError(failure, e));
    }
  }
}
