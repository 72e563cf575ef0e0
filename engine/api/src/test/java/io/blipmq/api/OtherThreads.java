package io.blipmq.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.internal.BrokerThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** Runs the steps of a test on other threads. */
public final class OtherThreads {
  public static final Duration LONG = Duration.ofSeconds(30);

  /** A thread that gets this name here is a {@link BrokerThread}. */
  public static final String BROKER = "blipmq-loop-test";

  private OtherThreads() {}

  /** Starts a step on a new daemon thread. */
  public static <T> Future<T> start(String name, Callable<T> step) {
    var result = new FutureTask<>(step);
    Thread thread = name.equals(BROKER) ? new Loop(result) : new Thread(result);
    thread.setName(name);
    thread.setDaemon(true);
    thread.start();
    return result;
  }

  private static final class Loop extends Thread implements BrokerThread {
    Loop(Runnable body) {
      super(body);
    }
  }

  /** Runs a step on a new thread, and waits for it. */
  public static void runOn(String name, Runnable step) {
    assertThat(start(name, Executors.callable(step))).succeedsWithin(LONG);
  }

  /** Runs a step on a new thread, and returns what it reports as uncaught. */
  public static List<Throwable> uncaughtIn(Runnable step) {
    List<Throwable> uncaught = new ArrayList<>();
    runOn(
        "reporter",
        () -> {
          Thread.currentThread().setUncaughtExceptionHandler((_, thrown) -> uncaught.add(thrown));
          step.run();
        });
    return uncaught;
  }

  public static void eventually(Callable<Boolean> condition) {
    await()
        .dontCatchUncaughtExceptions()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(2))
        .atMost(LONG)
        .until(condition);
  }
}
