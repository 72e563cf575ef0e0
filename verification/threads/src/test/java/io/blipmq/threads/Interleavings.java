package io.blipmq.threads;

import io.blipmq.api.internal.LibraryThreads;
import io.netty.util.concurrent.Ticker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import kotlin.Unit;
import org.jspecify.annotations.Nullable;
import org.pastalab.fray.core.TestRunner;
import org.pastalab.fray.core.command.Configuration;
import org.pastalab.fray.core.command.ExecutionInfo;
import org.pastalab.fray.core.command.LambdaExecutor;
import org.pastalab.fray.core.command.NetworkDelegateType;
import org.pastalab.fray.core.command.SystemTimeDelegateType;
import org.pastalab.fray.core.observers.TimelineCoverageType;
import org.pastalab.fray.core.randomness.ControlledRandomProvider;

/**
 * Runs tiny random programs under Fray, which lets one thread run at a time. A seed decides both
 * the program and its schedule. Time is virtual, so the machine's speed does not matter.
 */
public final class Interleavings {
  private static final int MAX_EACH = 24;
  private static final int SEEDS_PER_RACE = 5;
  private static final long STEP_NANOS = 5_000;

  /** Shorter than the client's heartbeat, which could hide a lost wake-up. */
  private static final Duration PATIENCE = Duration.ofSeconds(6);

  /** So many schedules must reach all of {@link RingRace#PATHS}. */
  private static final int COVERING_SCHEDULES = 60;

  private final Set<Enum<?>> reached = ConcurrentHashMap.newKeySet();
  private long seed;

  private Interleavings(long firstSeed) {
    seed = firstSeed - 1;
  }

  /**
   * Takes the number of schedules, the first seed, and a folder that Fray replaces with its report.
   */
  public static void main(String[] args) {
    int count = Integer.parseInt(args[0]);
    long firstSeed = Long.parseLong(args[1]);
    var schedules = new Interleavings(firstSeed);
    var config =
        new Configuration(
            new ExecutionInfo(new LambdaExecutor(schedules::runNext), true, false, -1),
            Path.of(args[2]),
            count,
            /* timeout= */ Integer.MAX_VALUE,
            new FocusedScheduler(firstSeed),
            new ControlledRandomProvider(),
            /* fullSchedule= */ false,
            /* exploreMode= */ false,
            /* noExitWhenBugFound= */ false,
            /* isReplay= */ false,
            /* noFray= */ false,
            /* dummyRun= */ false,
            NetworkDelegateType.NONE,
            SystemTimeDelegateType.MOCK,
            STEP_NANOS,
            /* ignoreTimedBlock= */ false,
            /* sleepAsYield= */ false,
            /* resetClassLoader= */ false,
            /* redirectStdout= */ false,
            /* abortThreadExecutionAfterMainExit= */ false,
            /* resolveRacingOperationStackTraceHash= */ false,
            TimelineCoverageType.NONE);
    // Fray exits at the first failure.
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> System.err.println("last seed: " + schedules.seed)));
    boolean passed = new TestRunner(config).run() == null;
    if (passed && count >= COVERING_SCHEDULES && !schedules.reached.containsAll(RingRace.PATHS)) {
      System.err.println("the races reached " + schedules.reached + ", not " + RingRace.PATHS);
      passed = false;
    }
    System.exit(passed ? 0 : 1);
  }

  /** Fray forgets all conditions between seeds, but the library's timers are static. */
  private static void introduce(Object timer) {
    Object queue = ((ThreadPoolExecutor) timer).getQueue();
    org.pastalab.fray.runtime.Runtime.onLockNewCondition(
        (Condition) read(queue.getClass(), queue, "available"),
        (Lock) read(queue.getClass(), queue, "lock"));
  }

  private static Object read(Class<?> type, @Nullable Object owner, String name) {
    try {
      var field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot read " + name + " of " + type, e);
    }
  }

  private Unit runNext() {
    Program program = Programs.random(++seed, MAX_EACH);
    if (seed % SEEDS_PER_RACE == 0) {
      new TailRace(seed, false).run();
    }
    if (seed % SEEDS_PER_RACE == 3) {
      new TailRace(seed, true).run();
    }
    if (seed % SEEDS_PER_RACE == 2) {
      new RingRace(seed, reached).run();
    }
    if (!Programs.isSelected(program)) {
      return Unit.INSTANCE;
    }
    // Fray's clock starts again for each seed, and must stay ahead of Netty's first reading.
    var ignored = Ticker.systemTicker();
    LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
    introduce(read(LibraryThreads.class, null, "TIMER"));
    ((List<?>) read(LibraryThreads.class, null, "RESUBMITTERS")).forEach(Interleavings::introduce);
    var uncaught = new CompletableFuture<Void>();
    Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> {
      if (!IntendedFailure.caused(thrown)) {
        thrown.printStackTrace(System.err);
        uncaught.completeExceptionally(new AssertionError("uncaught in " + program, thrown));
      }
    });
    // After a failure the site stays open, because closing it could hang.
    var site = new LocalSite(seed);
    try {
      new Execution(program, site, "topic", Thread.ofPlatform().factory()).run(PATIENCE);
      if (seed % SEEDS_PER_RACE == 1) {
        DrainRace.run(site, seed);
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    site.close();
    uncaught.complete(null);
    uncaught.join();
    return Unit.INSTANCE;
  }
}
