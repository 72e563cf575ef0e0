package io.blipmq.api.internal.listener;

import static io.blipmq.api.OtherThreads.LONG;
import static io.blipmq.api.OtherThreads.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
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
    Runnable look = () -> events.add(tasks.isInTask() + " " + tasks.isOnExecutor());
    submitWork(look);
    look.run();
    pool.runAll();
    tasks = new ExecutorTasks(Runnable::run);
    submitWork(look);

    assertThat(events).containsExactly("false false", "true true", "true false");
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

  @Test
  void aTaskDoesNotYieldToAnExecutorThatMayBlockOrDiscard() {
    assertThat(new ExecutorTasks(task -> pool.execute(task)).requeue(() -> {})).isFalse();
    List.of("a", "b").forEach(this::submit);
    assertThat(tasks.requeue(() -> {})).isTrue();
    assertThat(tasks.requeue(() -> {})).isFalse();
  }

  @Test
  void aManagedPoolThatHidesItsStateCountsAsRunning() {
    tasks =
        new ExecutorTasks(
            new ScheduledThreadPoolExecutor(0, _ -> null) {
              @Override
              public void execute(Runnable task) {}

              @Override
              public boolean isShutdown() {
                throw new IllegalStateException("managed");
              }
            });
    submit("a");
    tasks.watch();
    assertThat(events).isEmpty();
  }
}
