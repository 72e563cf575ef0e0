package io.blipmq.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** When a closing listener may stop waiting for a queued call, and when a task may yield. */
final class ExecutorTasksTest {
  private final ExecutorService pool = Executors.newSingleThreadExecutor();
  private final CompletableFuture<Void> otherWork = new CompletableFuture<>();
  private final CompletableFuture<Throwable> refused = new CompletableFuture<>();

  @AfterEach
  void close() {
    otherWork.complete(null);
    pool.close();
  }

  private void queueBehindOtherWork(ExecutorTasks tasks) {
    var began = new CompletableFuture<Void>();
    pool.execute(() -> {
      began.complete(null);
      otherWork.join();
    });
    began.join();
    tasks.submit(() -> {}, refused::complete);
  }

  /** Takes the two steps of {@link Listening#close}, without its pause between them. */
  private static boolean stopsWaiting(ExecutorTasks tasks) {
    return tasks.runOrFindStuck() && !tasks.revive();
  }

  @Test
  void aBusyExecutorIsNotStuckForAnyOtherThread() throws Exception {
    var tasks = new ExecutorTasks(task -> pool.execute(task));
    tasks.submit(() -> {}, refused::complete);
    queueBehindOtherWork(tasks);

    assertThat(stopsWaiting(tasks)).isFalse();
    try (ExecutorService another = Executors.newSingleThreadExecutor()) {
      assertThat(another.submit(() -> stopsWaiting(tasks)).get()).isFalse();
    }
  }

  @Test
  void aPoolThatFinishesItsQueueIsNotStuck() throws Exception {
    var tasks = new ExecutorTasks(pool);
    queueBehindOtherWork(tasks);
    pool.shutdown();

    var stuck =
        CompletableFuture.supplyAsync(() -> stopsWaiting(tasks), Thread.ofPlatform()::start);

    assertThat(stuck.get()).isFalse();
  }

  @Test
  void aCallThatIsDroppedDuringTheWaitIsRefused() {
    var tasks = new ExecutorTasks(pool);
    queueBehindOtherWork(tasks);
    pool.shutdownNow();
    close();

    tasks.runOrFindStuck();

    assertThat(refused).isDone();
  }

  @Test
  void aTaskDoesNotYieldToAnExecutorThatMayBlockOrDiscard() {
    assertThat(new ExecutorTasks(task -> pool.execute(task)).requeue(() -> {})).isFalse();
    try (var noQueue =
        new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>())) {
      assertThat(new ExecutorTasks(noQueue).requeue(() -> {})).isFalse();
    }
    assertThat(new ExecutorTasks(pool).requeue(() -> {})).isTrue();
  }
}
