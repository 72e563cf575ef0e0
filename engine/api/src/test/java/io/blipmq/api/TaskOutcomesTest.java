package io.blipmq.api;

import static io.blipmq.api.OtherThreads.BROKER;
import static io.blipmq.api.OtherThreads.LONG;
import static io.blipmq.api.OtherThreads.eventually;
import static io.blipmq.api.OtherThreads.runOn;
import static io.blipmq.api.OtherThreads.start;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.internal.LibraryThreads;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each of the {@link ExecutorTasks} runs or is refused once, whatever the executor does. */
final class TaskOutcomesTest {
  private final Queue<String> events = new ConcurrentLinkedQueue<>();
  private final ManualPool pool = new ManualPool(3);
  private ExecutorTasks tasks = new ExecutorTasks(pool);

  private void submit(String name) {
    submit(tasks, name);
  }

  private void submit(ExecutorTasks to, String name) {
    to.submit(() -> events.add("ran " + name), _ -> events.add("refused " + name));
  }

  private void submitWork(Runnable work) {
    tasks.submit(work, _ -> events.add("refused"));
  }

  @Test
  void aFullPoolRefusesAtOnceIfNoTaskHasJustFinished() {
    List.of("a", "b", "c", "d").forEach(this::submit);
    pool.runAll();

    assertThat(events).containsExactly("refused d", "ran a", "ran b", "ran c");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRejectionDuringOrRightAfterATaskIsRetried(boolean during) {
    pool.setRejectedExecutionHandler((_, _) -> {
      pool.getQueue().clear();
      throw new RejectedExecutionException("full");
    });
    Runnable overfill = () -> List.of("a", "b", "c", "d").forEach(this::submit);
    submitWork(during ? overfill : () -> {});
    pool.runNext();
    if (!during) {
      overfill.run();
    }

    assertThat(events).isEmpty();
    eventually(() -> !pool.getQueue().isEmpty());
    pool.runAll();
    assertThat(events).containsExactly("ran d");
  }

  @Test
  void aRejectionAfterAShutdownIsFinal() {
    pool.shutdown();
    tasks.finishing();
    submit("a");

    assertThat(events).containsExactly("refused a");
    assertThat(tasks.requeue(() -> {})).isFalse();
    assertThat(tasks.runOrFindStuck()).isFalse();
  }

  @Test
  void aTaskThatHasRunIsNotRefusedIfTheExecutorThenThrows() {
    tasks =
        new ExecutorTasks(task -> {
          task.run();
          throw new IllegalStateException("broken");
        });
    submit("a");

    assertThat(events).containsExactly("ran a");
  }

  @Test
  void onlyATaskOnTheExecutorsOwnThreadIsOnTheExecutor() {
    Runnable look =
        () -> events.add(tasks.isInTask() + " " + tasks.isOnExecutor() + " " + tasks.isWorking());
    submitWork(look);
    look.run();
    pool.runAll();
    tasks = new ExecutorTasks(Runnable::run);
    submitWork(look);

    assertThat(events).containsExactly("false false false", "true true true", "true false true");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEarlierInterruptReachesATaskOnlyAfterAShutdown(boolean shutDown) {
    submitWork(() -> events.add("interrupted " + Thread.currentThread().isInterrupted()));
    if (shutDown) {
      pool.shutdown();
    }
    Thread.currentThread().interrupt();
    pool.runNext();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(events).containsExactly("interrupted " + shutDown);
  }

  @Test
  void aManagedPoolThatHidesItsStateCountsAsRunning() {
    tasks =
        new ExecutorTasks(
            new ScheduledThreadPoolExecutor(0, _ -> null) {
              @Override
              public boolean isTerminated() {
                throw new IllegalStateException("managed");
              }
            });
    submit("a");

    assertThat(tasks.runOrFindStuck()).isTrue();
    assertThat(events).isEmpty();
  }

  @Test
  void onlyTheThreadOfTheLastTaskRunsTheQueuedOnesInOrder() {
    // Enough tasks that a small hash table would reorder the next ones.
    for (int i = 0; i < 14; i++) {
      submitWork(() -> {});
      pool.runNext();
    }
    List.of("a", "b", "c").forEach(this::submit);

    assertThat(start("other", tasks::runOrFindStuck)).succeedsWithin(LONG).isEqualTo(true);
    assertThat(tasks.runOrFindStuck()).isFalse();
    assertThat(events).containsExactly("ran a", "ran b", "ran c");
    pool.runAll();
    assertThat(events).hasSize(3);
  }

  @Test
  void tasksBehindARunningOneAreNotStuck() {
    submitWork(() -> events.add("stuck " + tasks.runOrFindStuck()));
    submit("a");
    pool.runAll();

    assertThat(events).containsExactly("stuck false", "ran a");
  }

  @Test
  void aRelayRunsTheTasksThatWaitBehindItsCurrentWork() {
    tasks = new ExecutorTasks(Runnable::run);
    var submitted = new CompletableFuture<Void>();
    runOn(
        BROKER,
        () -> {
          LibraryThreads.relay()
              .execute(() -> {
                submitted.join();
                events.add("delays " + tasks.delaysRelay());
                events.add("stuck " + tasks.runOrFindStuck());
              });
          submit("a");
        });
    assertThat(tasks.delaysRelay()).isFalse();
    assertThat(start("AWT-EventQueue-0", tasks::revive)).succeedsWithin(LONG).isEqualTo(true);
    assertThat(events).isEmpty();

    submitted.complete(null);

    eventually(() -> events.size() == 3);
    assertThat(events).containsExactly("delays true", "ran a", "stuck false");
  }

  @Test
  void stuckTasksAreOfferedAgainOnlyWhileThePoolHasRoom() {
    pool.setRejectedExecutionHandler((_, _) -> events.add("overflow"));
    submit("a");
    for (int queued : new int[] {2, 3, 3}) {
      assertThat(start("closer", tasks::revive)).succeedsWithin(LONG).isEqualTo(true);
      assertThat(pool.getQueue()).hasSize(queued);
    }
    pool.runAll();

    assertThat(events).containsExactly("ran a");
  }

  @ParameterizedTest
  @CsvSource({"false, none, false", "true, none, false", "true, ended, false", "true, alive, true"})
  void aTerminatedPoolIsAwaitedOnlyWhileItsLastThreadLives(
      boolean wrapped, String lastThread, boolean waits) throws Exception {
    tasks = new ExecutorTasks(wrapped ? task -> pool.execute(task) : pool);
    submit("a");
    submit("b");
    if (lastThread.equals("alive")) {
      pool.runNext();
    } else if (lastThread.equals("ended")) {
      Thread.ofPlatform().start(pool::runNext).join();
    }
    assertThat(start("closer", tasks::revive)).succeedsWithin(LONG).isEqualTo(true);

    pool.shutdownNow();

    assertThat(start("closer", tasks::revive)).succeedsWithin(LONG).isEqualTo(waits);
  }

  @Test
  void theOnlyWorkerOfAForkJoinPoolCannotWaitForIt() {
    try (var forkJoin = new ForkJoinPool(1)) {
      tasks = new ExecutorTasks(forkJoin);

      assertThat(tasks.revive()).isTrue();
      assertThat(CompletableFuture.supplyAsync(tasks::revive, forkJoin))
          .succeedsWithin(LONG)
          .isEqualTo(false);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, '[outside, worker]'", "true, '[outside, worker, worker]'"})
  void aYieldingWorkerSubmitsOneTaskFromOutsideIfItsPoolAcceptsThat(
      boolean shutDown, String offers) {
    var forkJoin =
        new ForkJoinPool(1) {
          @Override
          public void execute(Runnable task) {
            events.add(ForkJoinTask.inForkJoinPool() ? "worker" : "outside");
            super.execute(task);
          }
        };
    tasks = new ExecutorTasks(forkJoin);
    var yielded = new CompletableFuture<Boolean>();
    assertThat(tasks.yieldWithNextTask()).isFalse();

    forkJoin.execute(
        ForkJoinTask.adapt(() -> {
          if (shutDown) {
            forkJoin.shutdown();
          }
          boolean yields = tasks.yieldWithNextTask();
          submitWork(() -> {});
          submitWork(() -> yielded.complete(yields));
        }));

    assertThat(yielded).succeedsWithin(LONG).isEqualTo(true);
    assertThat(events).hasToString(offers);
    forkJoin.shutdown();
  }

  @Test
  void anotherThreadSubmitsAsUsualAfterAWorkerHasYielded() {
    try (var forkJoin = new ForkJoinPool(1)) {
      tasks = new ExecutorTasks(forkJoin);
      assertThat(CompletableFuture.supplyAsync(tasks::yieldWithNextTask, forkJoin))
          .succeedsWithin(LONG)
          .isEqualTo(true);
      submit("a");
    }

    assertThat(events).containsExactly("ran a");
  }

  @ParameterizedTest
  @CsvSource({"AWT-EventQueue-0, false", "former-worker, true"})
  void aUiThreadWaitsOnlyForAnExecutorWithOtherThreads(String lastThread, boolean waits)
      throws Exception {
    tasks = new ExecutorTasks(task -> pool.execute(task));
    submit("a");
    Thread.ofPlatform().name(lastThread).start(pool::runNext).join();

    assertThat(start("AWT-EventQueue-0", tasks::revive)).succeedsWithin(LONG).isEqualTo(waits);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWorkerWaitsForAPoolWithoutVisibleWorkersOnlyIfTheyAreVirtual(boolean virtual)
      throws Exception {
    submit("a");
    Thread.ofPlatform().name("former-worker").start(pool::runNext).join();
    if (virtual) {
      pool.setThreadFactory(Thread.ofVirtual().factory());
    }

    try (var closer = Executors.newSingleThreadExecutor()) {
      assertThat(closer.submit(tasks::revive).get()).isEqualTo(virtual);
    }
  }

  private ManualPool watched(
      String name, RejectedExecutionHandler policy, boolean emptied, boolean shutDown) {
    var watched = new ManualPool(9);
    watched.setRejectedExecutionHandler(policy);
    var own = new ExecutorTasks(watched);
    submit(own, name);
    if (shutDown) {
      watched.shutdown();
    }
    if (emptied) {
      watched.getQueue().clear();
    }
    own.watch();
    return watched;
  }

  @Test
  void theWatchRepeatsDiscardedTasksAndRefusesDroppedOnes() {
    var abort = new ThreadPoolExecutor.AbortPolicy();
    var discard = new ThreadPoolExecutor.DiscardPolicy();
    ManualPool busy = watched("busy", discard, false, false);
    ManualPool draining = watched("draining", abort, false, true);
    ManualPool taken = watched("taken", abort, true, false);
    ManualPool dropped = watched("dropped", abort, true, true);
    ManualPool discarded = watched("discarded", discard, true, false);

    eventually(() -> discarded.getQueue().poll() != null);
    eventually(() -> !discarded.getQueue().isEmpty() && !events.isEmpty());

    assertThat(busy.getQueue()).hasSize(1);
    List.of(busy, draining, taken, dropped, discarded).forEach(ManualPool::runAll);
    assertThat(events)
        .containsExactly("refused dropped", "ran busy", "ran draining", "ran discarded");
    taken.shutdown();
  }
}
