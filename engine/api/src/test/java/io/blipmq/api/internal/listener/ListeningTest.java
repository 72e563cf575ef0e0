package io.blipmq.api.internal.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.api.internal.WorkTracker;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Forces an order of events that real threads produce only rarely. */
final class ListeningTest {
  private final Queue<Delivery> deliveries = new ArrayDeque<>();
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final List<String> events = new ArrayList<>();
  private CompletableFuture<Delivery> awaited = new CompletableFuture<>();

  @Test
  void aJobThatStartsWhileItsExtensionIsOnTheWayDoesNotKeepTheExtension() {
    Message keyed = Message.builder("job").key("k").build();
    deliveries.add(new Delivery("t", 0, 0, 1, keyed));
    deliveries.add(new Delivery("t", 0, 1, 2, keyed));

    RunningListener.start(
        consumerWhoseExtensionIsSlow(),
        tasks::add,
        ListenOptions.concurrent(2),
        delivery -> events.add("run " + delivery.offset()));
    runTasks();

    assertThat(events).containsExactly("run 0", "extend", "restart", "run 1");
  }

  @Test
  void anotherKeyStartsAsSoonAsABusyKeyLeavesRoom() {
    for (int offset = 0; offset < 66; offset++) {
      deliveries.add(keyed("busy", offset, 1));
    }
    deliveries.add(keyed("other", 66, 1));
    List<Long> startedBeforeOther = new ArrayList<>();

    RunningListener.start(
        consumer(() -> {}, () -> CompletableFuture.completedFuture(null)),
        tasks::add,
        ListenOptions.concurrent(2),
        delivery -> {
          if (tasks.isEmpty() && delivery.offset() < 66) {
            startedBeforeOther.add(delivery.offset());
          }
        });
    runTasks();

    assertThat(startedBeforeOther).containsExactly(0L, 1L);
  }

  @Test
  void endsIfADeliveryArrivesWhileItsKeyIsReturnedAfterARejection() {
    deliveries.add(keyed("k", 0, 1));
    deliveries.add(keyed("k", 1, 1));
    var takenBack = new CompletableFuture<Void>();
    var arriving = new CompletableFuture<Void>();
    var returning = new CompletableFuture<Void>();
    Thread intake = Thread.ofPlatform().unstarted(() -> awaited.complete(keyed("k", 2, 2)));
    Consumer consumer =
        consumer(
            () -> {
              arriving.complete(null);
              returning.join();
            },
            () -> {
              events.add("settle");
              if (takenBack.isDone()) {
                returning.complete(null);
                assertThatNoException().isThrownBy(intake::join);
              }
              return takenBack;
            });
    Listening listening =
        RunningListener.start(
            consumer,
            poolThatShutsDown(takenBack),
            ListenOptions.concurrent(2).withFailures((_, _) -> {}),
            _ -> {
              throw new IllegalStateException("the first delivery fails");
            });
    runTasks();
    intake.start();
    arriving.join();

    takenBack.complete(null);

    assertThat(listening.ended()).isCompletedExceptionally();
    assertThat(events).filteredOn("settle"::equals).hasSize(3);
  }

  private Executor poolThatShutsDown(CompletableFuture<?> when) {
    return new ThreadPoolExecutor(0, 1, 0, TimeUnit.SECONDS, new SynchronousQueue<>()) {
      @Override
      public void execute(Runnable task) {
        if (isShutdown()) {
          throw new RejectedExecutionException("shut down");
        }
        tasks.add(task);
      }

      @Override
      public boolean isShutdown() {
        return when.isDone();
      }
    };
  }

  private static Delivery keyed(String key, long offset, int attempt) {
    return new Delivery("t", 0, offset, attempt, Message.builder("job").key(key).build());
  }

  @Test
  void aConsumerThatFailsIsReportedAsUncaughtUnlessTheProgramAskedToBeTold() {
    var lost = new BlipException.Disconnected("gone");
    ListenOptions handled = ListenOptions.inTurn().withFailures((_, _) -> {});

    assertThat(uncaughtAfter(lost, ListenOptions.concurrent(2), false)).containsExactly(lost);
    assertThat(uncaughtAfter(lost, ListenOptions.inTurn(), true)).isEmpty();
    assertThat(uncaughtAfter(lost, handled, false)).isEmpty();
    assertThat(uncaughtAfter(new RejectedExecutionException(), ListenOptions.inTurn(), false))
        .isEmpty();
    assertThat(uncaughtAfter(new BlipException.Closed("closed"), ListenOptions.inTurn(), false))
        .isEmpty();
  }

  private List<Throwable> uncaughtAfter(Exception end, ListenOptions options, boolean watched) {
    List<Throwable> uncaught = new ArrayList<>();
    Thread.currentThread().setUncaughtExceptionHandler((_, thrown) -> uncaught.add(thrown));
    try {
      awaited = new CompletableFuture<>();
      Listening listening =
          RunningListener.start(consumerWhoseExtensionIsSlow(), tasks::add, options, _ -> {});
      if (watched) {
        assertThat(listening.ended()).isNotDone();
      }
      awaited.completeExceptionally(end);
      assertThat(listening.ended()).isDone();
    } finally {
      Thread.currentThread().setUncaughtExceptionHandler(null);
    }
    return uncaught;
  }

  private void runTasks() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  private Consumer consumerWhoseExtensionIsSlow() {
    return consumer(this::runTasks, CompletableFuture::new);
  }

  private Consumer consumer(Runnable extending, Supplier<CompletableFuture<Void>> settling) {
    return (Consumer)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StandardConsumer.class, WorkTracker.class},
            (_, method, _) ->
                switch (method.getName()) {
                  case "options" -> SubscribeOptions.group("g");
                  case "isInFlight" -> true;
                  case "cancelSignals" -> new CancelSignals(_ -> true);
                  case "receiveAsync" ->
                      deliveries.isEmpty()
                          ? awaited
                          : CompletableFuture.completedFuture(deliveries.remove());
                  case "extend" -> {
                    extending.run();
                    events.add("extend");
                    yield CompletableFuture.completedFuture(null);
                  }
                  case "settle" -> settling.get();
                  case "restart" -> events.add("restart");
                  default -> null;
                });
  }
}
