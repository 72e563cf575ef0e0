package io.blipmq.api.internal;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * The rule for all threads of brokers, servers and clients: nothing stops in silence. The style
 * check allows no other way to start one. Any thread.
 *
 * <ul>
 *   <li>A <b>task</b> that fails is logged and counted, and its thread goes on. An instance does
 *       this for one thread or duty, and logs each task's failure once a minute at most.
 *   <li>A <b>duty</b> is a loop that can begin again. It does so a second after each failure.
 *   <li>If any other long-lived <b>thread</b> fails, it ends. That is logged, and passed to the
 *       {@linkplain #watch watchers} of the process and to the owner of an essential thread.
 * </ul>
 *
 * <p>A program may run out of heap and recover, so no report here fails for lack of memory.
 */
public final class Supervisor {
  private static final long LOG_PERIOD_NANOS = 60_000_000_000L;
  private static final long PAUSE_NANOS = 1_000_000_000;
  private static final long SHORTAGE_PAUSE_NANOS = 50_000_000;

  /** A constant field is loaded with its class. The first use of a literal would need memory. */
  private static final String HEAP = "heap";

  // These belong to the process, as threads do.
  private static final AtomicLong FAILURES = new AtomicLong();
  private static final List<Consumer<Failure>> WATCHERS = new CopyOnWriteArrayList<>();
  private static final Supervisor TASKS = new Supervisor();

  static {
    // Links the classes that a pause uses, while there is memory for that.
    pause(1);
  }

  private final String event;
  private final Map<String, Long> loggedNanos = Collections.synchronizedMap(new HashMap<>());
  private final AtomicLong failures = new AtomicLong();

  /**
   * The end of a thread, or a shortage in one of its tasks.
   *
   * @param essential whether a thread has ended on which deliveries or durability depend
   */
  public record Failure(String thread, Throwable cause, boolean essential) {
    /** Returns a clause that names the thread and the cause. */
    public String describe() {
      return "the thread " + thread + " has failed with " + UncaughtExceptions.describe(cause);
    }
  }

  /** Creates a supervisor that logs {@code event=task_failed}. */
  public Supervisor() {
    this("event=task_failed");
  }

  /** Creates a supervisor whose log lines begin with the given event. */
  public Supervisor(String event) {
    this.event = event;
  }

  /** Loads this class, which a thread cannot do once it has run out of memory. */
  public static void load() {}

  // ---- tasks

  /** Runs a task; returns false if it has failed. The name must come from a small, fixed set. */
  public boolean attempt(String name, Runnable task) {
    try {
      task.run();
      return true;
    } catch (Throwable e) {
      failed(name, e);
      return false;
    }
  }

  /** Counts and logs a task's failure. Never throws. */
  public void failed(String name, Throwable cause) {
    FAILURES.incrementAndGet();
    long count = failures.incrementAndGet();
    try {
      long now = System.nanoTime();
      Long logged = loggedNanos.get(name);
      if (logged == null || now - logged >= LOG_PERIOD_NANOS) {
        Warnings.error(Supervisor.class, event + " task=" + name + " failures=" + count, cause);
        loggedNanos.put(name, now);
      }
    } catch (Throwable unlogged) {
      // The failure is counted, and the next one is logged.
    }
  }

  /** Like {@link #failed(String, Throwable)}, for a task that is named after its class. */
  public void failed(Class<?> task, Throwable cause) {
    String name = HEAP;
    try {
      name = task.getName();
    } catch (OutOfMemoryError e) {
      // The failure still counts.
    }
    failed(name, cause);
  }

  /**
   * Tells an owner if a task has run out of memory in the middle of a change, which may have left
   * its state broken. Waits until there is memory for that.
   */
  public static void checkShortage(Throwable cause, Consumer<Failure> owner) {
    while (cause instanceof OutOfMemoryError) {
      try {
        owner.accept(new Failure(Thread.currentThread().getName(), cause, false));
        return;
      } catch (OutOfMemoryError e) {
        awaitMemory();
      }
    }
  }

  /** Counts and logs the failure of a task that has no supervisor of its own. Never throws. */
  public static void taskFailed(String name, Throwable cause) {
    TASKS.failed(name, cause);
  }

  /** Returns how many tasks have failed in this process. */
  public static long taskFailures() {
    return FAILURES.get();
  }

  /** Runs one task on a new virtual thread. */
  public static Thread startTask(String name, Runnable task) {
    return Thread.ofVirtual().name(name).start(() -> TASKS.attempt(name, task));
  }

  /** Runs one task on a new platform thread, which needs no free carrier. */
  public static Thread startPlatformTask(String name, Runnable task) {
    return platform(name).start(() -> TASKS.attempt(name, task));
  }

  // ---- duties and threads

  /** Returns a body that runs a loop, and runs it again a second after each failure. */
  public static Runnable duty(String name, Runnable loop) {
    var supervisor = new Supervisor();
    return () -> {
      while (!supervisor.attempt(name, loop)) {
        pause(PAUSE_NANOS);
      }
    };
  }

  /** Runs a {@link #duty} on a new virtual thread. */
  public static void startDuty(String name, Runnable loop) {
    var ignored = Thread.ofVirtual().name(name).start(duty(name, loop));
  }

  /** Starts a platform thread without which messages are still stored and delivered. */
  public static Thread start(String name, Runnable body) {
    return platform(name).start(() -> run(body, false, failure -> {}));
  }

  /** Returns an unstarted platform thread for an {@link #essential(Runnable, Consumer)} body. */
  public static Thread essential(String name, Runnable body, Consumer<Failure> owner) {
    return new EssentialThread(name, essential(body, owner));
  }

  private static final class EssentialThread extends Thread implements BrokerThread {
    EssentialThread(String name, Runnable body) {
      super(body, name);
      setDaemon(true);
    }
  }

  /**
   * Returns the body of a thread on which deliveries or durability depend.
   *
   * @param owner told on that thread if the body fails; told again if it runs out of memory
   */
  public static Runnable essential(Runnable body, Consumer<Failure> owner) {
    return () -> run(body, true, owner);
  }

  /** Runs an action, and runs it again after a pause for as long as it runs out of memory. */
  public static void outlastShortage(Runnable action) {
    while (true) {
      try {
        action.run();
        return;
      } catch (OutOfMemoryError e) {
        awaitMemory();
        TASKS.failed(HEAP, e);
      }
    }
  }

  /** Pauses before a step that has run out of memory is tried again. Needs no memory itself. */
  public static void awaitMemory() {
    pause(SHORTAGE_PAUSE_NANOS);
  }

  /** Tells a watcher of each thread that fails in this process, until the returned action runs. */
  public static Runnable watch(Consumer<Failure> watcher) {
    WATCHERS.add(watcher);
    return () -> WATCHERS.remove(watcher);
  }

  /**
   * Reports the end of a library's thread. This is the daemon's handler of uncaught exceptions. A
   * virtual thread has run only one task.
   */
  public static void uncaught(Thread thread, Throwable cause) {
    if (thread.isVirtual()) {
      TASKS.failed("background", cause);
    } else {
      ended(thread, cause, false, failure -> {});
    }
  }

  private static void run(Runnable body, boolean essential, Consumer<Failure> owner) {
    try {
      body.run();
    } catch (Throwable e) {
      ended(Thread.currentThread(), e, essential, owner);
    }
  }

  private static void ended(
      Thread thread, Throwable cause, boolean essential, Consumer<Failure> owner) {
    // This cannot use outlastShortage, because creating its lambda needs memory.
    while (true) {
      try {
        var failure = new Failure(thread.getName(), cause, essential);
        log(failure);
        WATCHERS.forEach(watcher -> watcher.accept(failure));
        owner.accept(failure);
        return;
      } catch (OutOfMemoryError e) {
        awaitMemory();
      }
    }
  }

  private static void log(Failure failure) {
    try {
      String thread = Printable.value(failure.thread());
      Warnings.error(
          Supervisor.class,
          "event=thread_failed thread=" + thread + " essential=" + failure.essential(),
          failure.cause());
    } catch (RuntimeException | LinkageError | StackOverflowError unlogged) {
      // The watchers and the owner must still be told.
    }
  }

  /** A wake-up or an interrupt that was meant for the failed work must not shorten the pause. */
  private static void pause(long nanos) {
    boolean interrupted = false;
    long end = System.nanoTime() + nanos;
    for (long left = nanos; left > 0; left = end - System.nanoTime()) {
      interrupted |= Thread.interrupted();
      LockSupport.parkNanos(left);
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static Thread.Builder platform(String name) {
    return Thread.ofPlatform().name(name).daemon();
  }
}
