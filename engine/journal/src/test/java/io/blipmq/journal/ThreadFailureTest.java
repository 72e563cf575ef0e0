package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.FileDisk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.testkit.Fault;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An embedded broker whose threads fail. Its clock and its disk throw on the chosen thread. */
@Tag("expects:thread_failed")
@Tag("expects:task_failed")
@Tag("expects:timer_failed")
@Tag("expects:maintenance_failed")
@Tag("expects:journal_failed")
@Tag("expects:journal_listener_failed")
final class ThreadFailureTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  @TempDir Path folder;

  private volatile String thread = "";
  private volatile Runnable fault = () -> {};
  private Broker broker;
  private BlipMQ mq;

  private void failIfChosen() {
    if (Thread.currentThread().getName().equals(thread)) {
      fault.run();
    }
  }

  private long nanos() {
    failIfChosen();
    return System.nanoTime();
  }

  private <T> T failing(Class<T> type, T real) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              if (real instanceof SegmentFile) {
                failIfChosen();
              }
              try {
                Object result = method.invoke(real, arguments);
                return result instanceof SegmentFile file
                    ? failing(SegmentFile.class, file)
                    : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }

  private void open() throws IOException {
    var policy = new FsyncPolicy.Interval(Duration.ofMillis(1));
    Journal journal =
        Journal.open(JournalConfig.of(folder, policy), failing(Disk.class, FileDisk.open(folder)));
    var environment = new Environment(this::nanos, InstantSource.system(), new Random(1), false);
    broker = Broker.open(BrokerConfig.defaults(8 << 20), Optional.of(journal), environment);
    broker.stopAtShortage();
    mq = new EmbeddedBroker(broker);
  }

  @AfterEach
  void close() {
    thread = "";
    if (mq != null) {
      mq.close();
    }
  }

  private void onTimer(Runnable task) {
    broker.schedule(
        new Timeout() {
          @Override
          protected void fire() {
            task.run();
          }
        },
        Duration.ZERO);
  }

  private void assertDelayedMessageArrives() throws Exception {
    try (Consumer consumer = mq.subscribe("later", "g")) {
      mq.publish("later", Message.builder("due").delayMillis(1).build());
      assertThat(consumer.receive(LONG).orElseThrow().text()).isEqualTo("due");
    }
  }

  /** Breaks the broker, and checks that it tells the cause and has lost nothing. */
  private void assertStopsWithTheCause(Runnable breaking) throws Exception {
    open();
    mq.subscribe("kept", "g").close();
    mq.publish("kept", "confirmed");
    Listening listening =
        mq.subscribe("other")
            .listen(
                Runnable::run,
                ListenOptions.inTurn().withFailures((delivery, thrown) -> {}),
                delivery -> {});
    CompletableFuture<Void> ended = listening.ended();
    breaking.run();

    assertThatThrownBy(ended::get)
        .hasCauseInstanceOf(BlipException.StorageFailed.class)
        .hasRootCauseMessage(Fault.TEXT);
    assertThatThrownBy(() -> mq.publish("kept", "refused")).hasMessageContaining(Fault.TEXT);
    assertThatThrownBy(() -> mq.subscribe("kept")).hasMessageContaining(Fault.TEXT);
    assertThatThrownBy(mq::stats).hasMessageContaining(Fault.TEXT);

    close();
    open();
    assertThat(mq.subscribe("kept", "g").receive(LONG).orElseThrow().text()).isEqualTo("confirmed");
    assertDelayedMessageArrives();
  }

  @ParameterizedTest
  @EnumSource
  void theEndOfTheTimerStopsTheBroker(Fault kind) throws Exception {
    fault =
        () -> {
          thread = "";
          kind.raise();
        };
    assertStopsWithTheCause(() -> {
      thread = "blipmq-timer";
      onTimer(() -> {});
    });
  }

  @ParameterizedTest
  @EnumSource
  void theEndOfTheSyncThreadStopsTheBroker(Fault kind) throws Exception {
    fault =
        () -> {
          thread = "";
          kind.raise();
        };
    assertStopsWithTheCause(() -> {
      thread = "blipmq-journal-sync";
      var ignored = mq.topic("more").publishAsync(Message.of("to sync"));
    });
  }

  @Test
  void aShortageInTheMiddleOfAChangeStopsTheBroker() throws Exception {
    assertStopsWithTheCause(() ->
        onTimer(() -> {
          throw new OutOfMemoryError(Fault.TEXT);
        }));
  }

  @ParameterizedTest
  @EnumSource
  void aFailedWriteRefusesPublishesWithTheCause(Fault kind) throws Exception {
    open();
    mq.publish("t", "confirmed");
    fault = kind::raise;
    thread = "blipmq-journal";
    assertThatThrownBy(() -> mq.publish("t", "refused")).hasMessageContaining(Fault.TEXT);
  }

  @ParameterizedTest
  @EnumSource
  void aTimeoutThatKeepsFailingStopsNothing(Fault kind) throws Exception {
    open();
    onTimer(kind::raise);
    assertDelayedMessageArrives();
  }

  @Test
  void theSyncThreadOutlastsAShortage() throws Exception {
    open();
    var calls = new AtomicInteger();
    fault =
        () -> {
          if (calls.incrementAndGet() <= 2) {
            throw new OutOfMemoryError(Fault.TEXT);
          }
        };
    thread = "blipmq-journal-sync";
    mq.publish("t", "to sync");
    await().until(() -> calls.get() > 2);
    assertDelayedMessageArrives();
  }

  @ParameterizedTest
  @EnumSource
  void theReaderGoesOnAndShowsItsProgress(Fault kind) {
    var reader = new ReadingThread(true, failure -> {});
    var gate = new Semaphore(0);
    reader.background(kind::raise);
    reader.background(gate::acquireUninterruptibly);
    await().until(gate::hasQueuedThreads);
    assertThat(reader.heartbeat.step()).isEqualTo(2);
    gate.release();
    await().until(() -> reader.heartbeat.step() == 0);
    reader.close();
  }
}
