package io.blipmq.threads;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import org.pastalab.fray.core.ThreadContext;
import org.pastalab.fray.core.randomness.ControlledRandom;
import org.pastalab.fray.core.randomness.Randomness;
import org.pastalab.fray.core.scheduler.Scheduler;

/**
 * Runs the first thread of a queue that can run, and now and then moves it back.
 *
 * <p>A program takes thousands of steps, most of them in Netty and the JDK, and a race needs a long
 * pause at one or two of them. So each seed picks some of BlipMQ's methods, and pauses threads
 * mainly there. Fray calls this class from one thread at a time.
 */
final class FocusedScheduler extends Scheduler {
  /** After this many steps without a pause, a thread that spins must give way. */
  private static final int MAX_TURN = 5_000;

  private static final int MAX_STEPS = 1_000_000;

  private final long seed;
  private final SplittableRandom random;
  private final int methodsPerPick;
  private final List<ThreadContext> queue = new ArrayList<>();
  private final Map<Integer, Integer> visits = new HashMap<>();
  private int steps;
  private int turn;
  private int lastCall;

  FocusedScheduler(long seed) {
    super(new ControlledRandom(new ArrayList<>(), new ArrayList<>(), new Random(seed)));
    this.seed = seed;
    random = new SplittableRandom(~seed);
    methodsPerPick = 1 << random.nextInt(4);
  }

  @Override
  public ThreadContext scheduleNextOperation(
      List<ThreadContext> runnable, Collection<ThreadContext> all) {
    if (++steps > MAX_STEPS) {
      throw new AssertionError("the program has not ended after " + MAX_STEPS + " steps");
    }
    if (runnable.size() == 1) {
      return runnable.getFirst();
    }
    for (ThreadContext thread : runnable) {
      if (!queue.contains(thread)) {
        queue.add(random.nextInt(queue.size() + 1), thread);
      }
    }
    ThreadContext first = first(runnable);
    if (++turn > MAX_TURN || pauses()) {
      turn = 0;
      queue.remove(first);
      queue.add(first);
      return first(runnable);
    }
    return first;
  }

  private ThreadContext first(List<ThreadContext> runnable) {
    return queue.stream().filter(runnable::contains).findFirst().orElseThrow();
  }

  /** Decides once for each call into the JDK, whose own steps vary with hash codes and caches. */
  private boolean pauses() {
    var caller =
        StackWalker.getInstance()
            .walk(frames ->
                frames
                    .filter(frame ->
                        frame.getClassName().startsWith("io.")
                            && !frame.getClassName().equals(getClass().getName()))
                    .findFirst());
    if (caller.isEmpty() || !caller.get().getClassName().startsWith("io.blipmq.")) {
      return false;
    }
    int method = Objects.hash(seed, caller.get().getClassName(), caller.get().getMethodName());
    int before = lastCall;
    lastCall = 31 * method + caller.get().getByteCodeIndex();
    if (lastCall == before || new SplittableRandom(method).nextInt(methodsPerPick) != 0) {
      return false;
    }
    // A busy method pauses ever more rarely, so that it does not end the other pauses early.
    int visit = visits.merge(method, 1, Integer::sum);
    return random.nextInt(visit + 1) == 0;
  }

  @Override
  public Scheduler nextIteration(Randomness ignored) {
    System.err.println("passed " + seed + " in " + steps + " steps");
    return new FocusedScheduler(seed + 1);
  }
}
