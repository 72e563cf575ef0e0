package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import java.io.File;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import javax.swing.SwingUtilities;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * Closes listeners that can make no progress. The scenarios begin together, so that they share the
 * five seconds after which {@code close} gives up.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ListenerCloseTest {
  private static final Duration LONG = Duration.ofSeconds(25);

  private final BlipMQ bus = BlipMQ.open();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final ExecutorService single = Executors.newSingleThreadExecutor();

  private final Future<Integer> ownTask = threads.submit(() -> closeOn("pool", single));
  private final Future<Integer> swing =
      threads.submit(() -> closeOn("swing", SwingUtilities::invokeLater));
  private final Future<Integer> stopped = threads.submit(this::closeAfterHiddenShutdown);
  private final Future<Integer> failing = threads.submit(this::closeWhileEveryCallFails);

  @AfterAll
  void close() {
    threads.shutdownNow();
    single.shutdownNow();
    bus.close();
  }

  @Test
  void returnsInATaskOfTheListenersExecutorAndLeavesTheQueuedCall() {
    assertThat(ownTask).succeedsWithin(LONG).isEqualTo(1);
  }

  @Test
  void returnsOnSwingsThread() {
    assertThat(swing).succeedsWithin(LONG).isEqualTo(1);
  }

  @Test
  void returnsIfAPlainExecutorHasStopped() {
    assertThat(stopped).succeedsWithin(LONG).isEqualTo(0);
  }

  @Test
  void returnsIfTheHandlerNeverFinishesItsBacklog() {
    assertThat(failing).succeedsWithin(Duration.ofSeconds(50)).isNotEqualTo(0);
  }

  @Test
  void aBrokersThreadDoesNotWait() throws Exception {
    var release = new CompletableFuture<Void>();
    Listening listening = bus.subscribe("busy").listen(_ -> release.join());
    Future<?> closed = bus.subscribe("stop").receiveAsync().thenRun(listening::close);
    bus.publish("busy", "x");
    bus.topic("stop").publish(Message.builder("x").delayMillis(200).build());

    assertThat(closed).succeedsWithin(LONG);
    assertThat(listening.ended()).isNotDone();
    release.complete(null);
  }

  @Test
  @Tag("slow")
  @Timeout(120)
  void returnsInAShutdownHookWhileTheHandlerExits() throws Exception {
    String java = ProcessHandle.current().info().command().orElseThrow();
    String path =
        System.getProperty("java.class.path")
            + File.pathSeparator
            + System.getProperty("jdk.module.path", "");
    Process program = new ProcessBuilder(java, "-cp", path, Exit.class.getName()).start();

    assertThat(program.waitFor()).isEqualTo(7);
  }

  /** Exits with 7 once its hook has returned. */
  static final class Exit {
    private Exit() {}

    public static void main(String[] args) throws InterruptedException {
      BlipMQ bus = BlipMQ.open();
      Listening listening = bus.subscribe("t", _ -> Runtime.getRuntime().exit(7));
      Runnable hook =
          () -> {
            listening.close();
            bus.close();
          };
      Runtime.getRuntime().addShutdownHook(new Thread(hook));
      bus.publish("t", "exit");
      new CompletableFuture<>().join();
    }
  }

  /** Closes on the executor's only thread, and returns the calls once the listener has ended. */
  private int closeOn(String topic, Executor executor) throws Exception {
    var calls = new AtomicInteger();
    Listening listening = bus.subscribe(topic).listen(executor, _ -> calls.incrementAndGet());
    var closing =
        new FutureTask<Void>(() -> {
          bus.publish(topic, "x");
          listening.close();
          return null;
        });
    executor.execute(closing);
    closing.get();
    listening.ended().get();
    return calls.get();
  }

  private int closeAfterHiddenShutdown() throws Exception {
    var calls = new AtomicInteger();
    Listening listening = bus.subscribe("stopped").listen(_ -> {}, _ -> calls.incrementAndGet());
    bus.publish("stopped", "x");
    listening.close();
    return calls.get();
  }

  private int closeWhileEveryCallFails() throws Exception {
    var calls = new AtomicInteger();
    try (Consumer group = bus.subscribe("failing", "g");
        Listening _ =
            group.onMessage(one -> {
              calls.incrementAndGet();
              var _ = group.retryLater(one, Duration.ofMillis(300));
            })) {
      bus.publish("failing", "x");
    }
    return calls.get();
  }
}
