package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.journal.recovery.JournalHealth;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A whole broker on a small journal in memory, in one thread, with time in the test's hands. */
final class BrokerOnDisk {
  private final JournalConfig config;
  private final BrokerConfig brokerConfig;
  private final SimulationTime time = new SimulationTime(new Random(1));
  private MemoryDisk disk = new MemoryDisk();
  private final RecordingLogger log = new RecordingLogger();
  private Journal journal;
  private Broker broker;

  BrokerOnDisk(JournalConfig config, BrokerConfig brokerConfig) {
    this.config = config.withNanos(time::nanos);
    this.brokerConfig = brokerConfig;
    journal = Journal.openStepped(this.config, disk);
    broker = Broker.open(brokerConfig, Optional.of(journal), time.environment());
  }

  /** What the next broker finds; changes are for after {@link #kill}. */
  MemoryDisk disk() {
    return disk;
  }

  /** The lines about damage and torn tails since the first restart. */
  List<String> logged() {
    return log.lines();
  }

  Broker broker() {
    return broker;
  }

  Journal journal() {
    return journal;
  }

  /** Kills the broker and starts another on what the disk has. */
  void restart() {
    kill();
    start();
  }

  /** The broker's end, after it has written what it had to. */
  void kill() {
    pump();
    disk = disk.afterProcessEnd();
  }

  /** Lets time pass while only the reading thread works, and then restarts without a last write. */
  void crashAfterReading(Duration by) {
    time.advance(by);
    broker.runTimers();
    while (journal.stepReading()) {}
    disk = disk.afterProcessEnd();
    start();
  }

  /**
   * Restarts cleanly. A reclaim round runs after the groups have ended, as during a last
   * checkpoint.
   */
  void closeDuringARound() {
    kill();
    journal = Journal.openStepped(config, disk);
    InvocationHandler calls =
        (_, method, arguments) -> {
          if (method.getName().equals("close")) {
            pump();
          }
          return method.invoke(journal, arguments);
        };
    var log =
        (MessageLog)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {MessageLog.class}, calls);
    broker = Broker.open(brokerConfig, Optional.of(log), time.environment());
    time.advance(Duration.ofSeconds(2));
    broker.runTimers();
    broker.close();
    restart();
  }

  /** Another broker, on what the disk has. */
  void start() {
    journal = Journal.openStepped(config, disk, new JournalHealth(disk.place(), log));
    broker = Broker.open(brokerConfig, Optional.of(journal), time.environment());
  }

  /** All that waits for the journal is done. */
  void pump() {
    boolean more = true;
    while (more) {
      more = journal.stepWriter();
      more |= journal.stepReading();
    }
  }

  /** Runs a call that waits for the journal, which this thread drives. */
  <T> T call(Supplier<T> call) {
    CompletableFuture<T> result = CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
    while (!result.isDone()) {
      pump();
      Thread.onSpinWait();
    }
    if (result.isCompletedExceptionally() && result.exceptionNow() instanceof BlipException e) {
      throw e;
    }
    return result.join();
  }

  /** Time goes on, and what is due is done. */
  void advance(Duration by) {
    time.advance(by);
    broker.runTimers();
    pump();
  }

  /** Time goes on while the reading thread is stuck. */
  void advanceWithoutReading(Duration by) {
    time.advance(by);
    broker.runTimers();
    while (journal.stepWriter()) {}
  }

  /** So many seconds, one by one, so that checkpoints and the look for space have their turns. */
  void seconds(int many) {
    for (int i = 0; i < 10 * many; i++) {
      advance(Duration.ofMillis(100));
    }
  }

  /** Publishes a message; the refusal, if it was refused. */
  @Nullable String publish(String topic, String text) {
    return publish(topic, Message.builder(text));
  }

  @Nullable String publish(String topic, Message.Builder builder) {
    List<String> refusals = new ArrayList<>();
    var confirmed = new AtomicBoolean();
    Message message = builder.createdMillis(time.millis()).build();
    broker
        .topic(topic)
        .publish(
            Publication.of(List.of(message), 0),
            new PublishListener() {
              @Override
              public void confirmed(int partition, long first, int count, Durability durability) {
                confirmed.set(true);
              }

              @Override
              public void refused(ErrorCode code, String reason) {
                refusals.add(code + ": " + reason);
              }
            });
    pump();
    while (!confirmed.get() && refusals.isEmpty()) {
      // Near the limit, a publish waits while the journal looks for space.
      advance(Duration.ofMillis(20));
    }
    return refusals.isEmpty() ? null : refusals.getFirst();
  }

  /** A delivery that can be acknowledged. */
  record Got(ConsumerState consumer, int cursor, long offset, String text) {
    void accept() {
      consumer.settle(cursor, offset, offset, Disposition.ACCEPT);
    }
  }

  ConsumerState subscribe(String pattern, SubscribeOptions options) {
    ConsumerState consumerState = broker.subscribe(pattern, options, () -> {});
    consumerState.addCredit(1_000_000, 0);
    pump();
    return consumerState;
  }

  /** Everything that there is for a consumer now. */
  List<Got> poll(ConsumerState consumerState) {
    List<Got> all = new ArrayList<>();
    int empty = 0;
    while (empty < 2) {
      // A page that a poll asks for is there for the next one.
      int got =
          consumerState.poll(
              (cursor, offset, attempt, qos, message) ->
                  all.add(new Got(consumerState, cursor.id(), offset, message.text())),
              1_000);
      pump();
      empty = got == 0 ? empty + 1 : 0;
    }
    return all;
  }
}
