package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.delivery.tail.TailPath;
import io.blipmq.core.registry.LightTopics;
import io.blipmq.core.registry.MemoryReclaimer.Stage;
import io.blipmq.core.registry.RestingTopics;
import io.blipmq.core.topic.HistoryBudget;
import io.blipmq.core.topic.HistoryRing;
import io.blipmq.core.topic.SharedPages;
import io.blipmq.journal.workload.DeadLetterWorkload;
import io.blipmq.journal.workload.OrderWorkload;
import io.blipmq.journal.workload.PatternWorkload;
import io.blipmq.journal.workload.RingWorkload;
import io.blipmq.journal.workload.StalledViewerWorkload;
import io.blipmq.testkit.Sizes;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Whole brokers on whole journals on a simulated disk, see {@link Simulation}, on as many threads
 * as there are processors. Goes on behind a failure, which names its seed: {@code -Dblipmq.seed=N}
 * replays that one and says what happens; {@code -Dblipmq.seeds=FROM-TO}, both included, are the
 * seeds of a campaign.
 */
@Tag("expects:backlog_unreadable")
@Tag("expects:journal_close_failed")
@Tag("expects:journal_damaged")
@Tag("expects:journal_failed")
@Tag("expects:journal_full")
@Tag("expects:journal_messages_lost")
@Tag("expects:journal_read_failed")
@Tag("expects:journal_reclaim_failed")
@Tag("expects:messages_lost")
@Tag("expects:journal_check_failed")
final class SimulationTest {
  private static final int HISTORIES = Sizes.count(700, 100_000);
  private static final int BRIEF_HISTORIES = Sizes.count(5, 200);
  private static final int MAX_FAILURES = Integer.getInteger("blipmq.failures", 100);
  private static final int PROGRESS = 1_000;

  /** These need a journal of an older release, and a broker without a journal. */
  private static final Set<Enum<?>> UNREACHABLE = Set.of(GapCause.OLDER_RELEASE, Stage.RESULTS);

  /** How many histories have reached each rare path. */
  private final Map<Enum<?>, Integer> reached = new ConcurrentHashMap<>();

  private final Queue<AssertionError> failures = new ConcurrentLinkedQueue<>();

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void keepsItsPromisesInRandomHistories() {
    forEachSeed(HISTORIES, seed -> run(SimulationPlan.random(seed), seed, -1));

    List<Enum<?>> paths =
        Stream.<Enum<?>[]>of(
                GapCause.values(),
                Stage.values(),
                TailPath.values(),
                SharedPages.Path.values(),
                DeadLetterWorkload.Path.values(),
                HistoryBudget.Path.values(),
                HistoryRing.Path.values(),
                RingWorkload.Path.values(),
                StalledViewerWorkload.Path.values(),
                RestingTopics.Path.values(),
                LightTopics.Path.values(),
                OrderWorkload.Path.values(),
                PatternWorkload.Path.values())
            .flatMap(Stream::of)
            .filter(path -> !UNREACHABLE.contains(path))
            .toList();
    System.out.println(
        "histories by rare path: "
            + paths.stream().map(path -> path + "=" + reached.getOrDefault(path, 0)).toList());
    if (!Sizes.QUICK
        && System.getProperty("blipmq.seed") == null
        && System.getProperty("blipmq.seeds") == null) {
      assertThat(reached.keySet()).as("rare paths of the standard seeds").containsAll(paths);
    }
  }

  /** The end at every operation of the disk, one after the other. */
  @Tag("exhaustive")
  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  @Tag("slow")
  void keepsItsPromisesWhereverABrokerEnds() {
    forEachSeed(
        BRIEF_HISTORIES,
        seed -> {
          SimulationPlan plan = SimulationPlan.brief(seed);
          long operations = run(plan, seed, Long.MAX_VALUE);
          for (long end = 0; end < operations; end++) {
            run(plan, seed, end);
          }
        });
  }

  private void forEachSeed(int many, LongConsumer history) {
    AtomicLong done = new AtomicLong();
    SimulationThread.runAll(() ->
        SimulationTrace.seeds(many)
            .filter(_ -> failures.size() < MAX_FAILURES)
            .peek(_ -> progress(done.incrementAndGet()))
            .forEach(history));
    if (!failures.isEmpty()) {
      String all = failures.stream().map(Throwable::getMessage).collect(Collectors.joining("\n"));
      throw new AssertionError(all, failures.peek());
    }
  }

  private static void progress(long begun) {
    if (begun % PROGRESS == 0) {
      System.out.println(begun + " histories begun");
    }
  }

  /** Runs one history; returns the operations of its first life, 0 if it failed. */
  private long run(SimulationPlan plan, long seed, long endAfter) {
    try {
      var operations = new AtomicLong();
      SimulationTrace.digesting(
          "seed=" + seed + (endAfter < 0 ? "" : " end=" + endAfter),
          () ->
              SimulationThread.history(
                  () -> operations.set(new Simulation(plan, seed).run(endAfter))));
      SimulationThread.current().reached().forEach(path -> reached.merge(path, 1, Integer::sum));
      return operations.get();
    } catch (RuntimeException | AssertionError e) {
      String where = endAfter < 0 ? "" : ", end after operation " + endAfter;
      String failure = "-Dblipmq.seed=" + seed + where + ", " + plan + ": " + e.getMessage();
      System.out.println(failure);
      failures.add(new AssertionError(failure, e));
      return 0;
    }
  }
}
