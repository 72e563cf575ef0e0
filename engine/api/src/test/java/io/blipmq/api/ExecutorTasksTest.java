package io.blipmq.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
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

  private static boolean anotherWorkerStopsWaiting(ExecutorTasks tasks) throws Exception {
    try (ExecutorService another = Executors.newSingleThreadExecutor()) {
      return another.submit(() -> stopsWaiting(tasks)).get();
    }
  }

  private static boolean uiThreadStopsWaiting(ExecutorTasks tasks) throws Exception {
    var stops = new FutureTask<>(() -> stopsWaiting(tasks));
    Thread.ofPlatform().name("AWT-EventQueue-0").start(stops);
    return stops.get();
  }

  @Test
  void anotherPoolsWorkerWaitsForTheFirstCallOfABusyPool() throws Exception {
    var tasks = new ExecutorTasks(pool);
    queueBehindOtherWork(tasks);

    assertThat(anotherWorkerStopsWaiting(tasks)).isFalse();
  }

  @Test
  void aWorkerWaitsForAnExecutorOfUnknownKind() throws Exception {
    var tasks = new ExecutorTasks(_ -> {});
    tasks.submit(() -> {}, refused::complete);

    assertThat(anotherWorkerStopsWaiting(tasks)).isFalse();
  }

  @Test
  void theOnlyWorkerDoesNotWaitForTheFirstCall() throws Exception {
    var tasks = new ExecutorTasks(pool);
    pool.submit(
            () -> {
              tasks.submit(() -> {}, refused::complete);
              await().pollInSameThread().until(() -> stopsWaiting(tasks));
            })
        .get();
  }

  @Test
  void aUiThreadWaitsForTheFirstCallOnlyWhileAPoolIsBusy() throws Exception {
    var tasks = new ExecutorTasks(_ -> {});
    queueBehindOtherWork(tasks);
    assertThat(uiThreadStopsWaiting(tasks)).isFalse();

    otherWork.complete(null);
    await().pollInSameThread().until(() -> uiThreadStopsWaiting(tasks));
  }

  private static String warningsOfTwoCloses(ExecutorTasks tasks) throws Exception {
    PrintStream original = System.err;
    var printed = new ByteArrayOutputStream();
    System.setErr(new PrintStream(printed, true, UTF_8));
    try {
      uiThreadStopsWaiting(tasks);
      uiThreadStopsWaiting(tasks);
    } finally {
      System.setErr(original);
    }
    return printed.toString(UTF_8);
  }

  @Test
  void aWaitThatMayNeverEndIsLoggedOnce() throws Exception {
    var tasks = new ExecutorTasks(_ -> {});
    queueBehindOtherWork(tasks);

    assertThat(warningsOfTwoCloses(tasks))
        .containsOnlyOnce("event=listener_close_waits thread=AWT-EventQueue-0 ")
        .contains("unsubscribe");
  }

  @Test
  void aCloseThatLeavesTheFirstCallQueuedIsLogged() throws Exception {
    var tasks = new ExecutorTasks(_ -> {});
    tasks.submit(() -> {}, refused::complete);

    assertThat(warningsOfTwoCloses(tasks)).containsOnlyOnce("event=listener_close_waits");
  }

  @Test
  void aWaitForAKnownWorkerIsNotLogged() throws Exception {
    var tasks = new ExecutorTasks(pool);
    tasks.submit(() -> {}, refused::complete);
    queueBehindOtherWork(tasks);

    assertThat(warningsOfTwoCloses(tasks)).doesNotContain("listener_close_waits");
  }

  @Test
  void aFullExecutorIsNotStuck() {
    var tasks = new ExecutorTasks(new ArrayBlockingQueue<Runnable>(1)::add);
    tasks.submit(() -> {}, refused::complete);

    assertThat(stopsWaiting(tasks)).isFalse();
  }

  @Test
  void aWorkerLeavesTheCallsOfAWrapperToItsBusySibling() throws Exception {
    BlockingQueue<Runnable> queue = new LinkedBlockingQueue<>();
    var tasks = new ExecutorTasks(queue::add);
    var began = new CompletableFuture<Void>();
    try (ExecutorService two = Executors.newFixedThreadPool(2)) {
      two.execute(() -> {
        began.complete(null);
        otherWork.join();
      });
      began.join();
      tasks.submit(() -> {}, refused::complete);
      two.submit(queue.take()).get();
      tasks.submit(() -> {}, refused::complete);

      boolean stillQueued = two.submit(tasks::runOrFindStuck).get();

      otherWork.complete(null);
      assertThat(stillQueued).isTrue();
    }
  }

  @Test
  void aShutdownHookDoesNotWaitForTheUiThreadThatExits() throws Exception {
    String java = ProcessHandle.current().info().command().orElseThrow();
    String path = System.getProperty("java.class.path");
    Process program = new ProcessBuilder(java, "-cp", path, Exit.class.getName()).start();

    assertThat(program.waitFor()).isZero();
  }

  /** Exits with 0 if its hook stops waiting. */
  static final class Exit {
    private Exit() {}

    public static void main(String[] args) {
      Thread.currentThread().setName("AWT-EventQueue-0");
      BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();
      var tasks = new ExecutorTasks(events::add);
      tasks.submit(() -> {}, _ -> {});
      events.remove().run();
      tasks.submit(() -> {}, _ -> {});
      Runtime runtime = Runtime.getRuntime();
      runtime.addShutdownHook(new Thread(() -> runtime.halt(stopsWaiting(tasks) ? 0 : 1)));
      runtime.exit(2);
    }
  }
}
