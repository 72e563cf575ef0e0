package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** The end of an engine whose node has lost the lead. */
class AbandonTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private final Engine engine = Engine.journaled();
  private final MemoryLog log = Objects.requireNonNull(engine.log);

  @Test
  void consumersEndAndAreToldToConnectAgain() {
    var reader = engine.reader("t", GROUP);
    engine.publish("t", "a");
    reader.ackAll(reader.poll());
    engine.broker.abandon();
    assertThat(reader.consumer.ended())
        .get()
        .isInstanceOf(BlipException.ShuttingDown.class)
        .extracting(Throwable::getMessage)
        .asString()
        .contains("connect again");
    assertThatThrownBy(() -> engine.reader("t", GROUP))
        .isInstanceOf(BlipException.ShuttingDown.class);
  }

  @Test
  void nothingIsAppendedAfterwards() {
    engine.publish("t", "a");
    var reader = engine.reader("t", GROUP);
    var got = reader.poll();
    engine.publish("t", Message.builder("later").delay(Duration.ofSeconds(5)).build());
    List<LogRecord> before = log.records();
    engine.broker.abandon();
    reader.ackAll(got);
    assertThat(engine.publish("t", "b").refusal).isEqualTo(ErrorCode.SHUTTING_DOWN);
    assertThatThrownBy(() -> engine.broker.admin().create("u", TopicOptions.defaults()))
        .isInstanceOf(BlipException.ShuttingDown.class);
    log.checkpointDue(true);
    engine.advance(Duration.ofSeconds(10));
    engine.broker.abandon();
    engine.broker.close();
    assertThat(log.records()).isEqualTo(before);
    assertThat(engine.restart().reader("t", GROUP).texts()).containsExactly("a");
  }

  /** A last checkpoint needs a log that answers, which one without its cluster does not. */
  @Test
  void aBrokerThatClosesWaitsNoLonger() {
    log.automatic(false);
    log.checkpointDue(true);
    Broker broker = Broker.open(Engine.defaults(), Optional.of(log), Environment.system());
    CompletableFuture<Void> closed = CompletableFuture.runAsync(broker::close);
    Awaitility.await().until(() -> log.unanswered() == 1);
    broker.abandon();
    assertThat(closed).succeedsWithin(Duration.ofSeconds(10));
  }

  @Test
  void concurrentClientsEndAndLoseNoConfirmedMessage() {
    Broker broker = Broker.open(Engine.defaults(), Optional.of(log), Environment.system());
    EmbeddedBroker program = new EmbeddedBroker(broker);
    log.automatic(false);
    AtomicBoolean over = new AtomicBoolean();
    CompletableFuture<Void> answers =
        CompletableFuture.runAsync(() -> {
          while (log.answer() || !over.get()) {
            Thread.onSpinWait();
          }
        });
    Queue<String> confirmed = new ConcurrentLinkedQueue<>();
    Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    List<CompletableFuture<Void>> threads = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      int publisher = i;
      threads.add(
          untilShutDown(() -> {
            for (int each = 0; ; each++) {
              String text = publisher + "-" + each;
              program.topic("t").publish(text);
              confirmed.add(text);
            }
          }));
      threads.add(
          untilShutDown(() -> {
            Consumer consumer = program.subscribe("t", GROUP);
            while (true) {
              Delivery delivery = consumer.receive();
              consumer.settle(new Settlement.Accept(List.of(delivery))).join();
              acknowledged.add(delivery.message().text());
            }
          }));
    }
    try {
      Awaitility.await().until(() -> acknowledged.size() > 100);
      broker.abandon();
      assertThat(CompletableFuture.allOf(threads.toArray(CompletableFuture[]::new)))
          .succeedsWithin(Duration.ofSeconds(20));
    } finally {
      over.set(true);
    }
    assertThat(answers).succeedsWithin(Duration.ofSeconds(20));

    Engine next = Engine.on(log.crash(0));
    assertThat(readAll(next.reader("t", GROUP))).doesNotContainAnyElementsOf(acknowledged);
    var all = next.reader("t", SubscribeOptions.group("all").from(new StartPosition.Earliest()));
    assertThat(readAll(all)).containsAll(confirmed);
  }

  /** However many there are: more than a consumer may have in flight. */
  private static Set<String> readAll(Engine.Reader reader) {
    Set<String> texts = new HashSet<>();
    for (var got = reader.poll(); !got.isEmpty(); got = reader.poll()) {
      got.forEach(one -> texts.add(one.text()));
      reader.consumer.settle(
          got.getFirst().cursor(), 0, got.getLast().offset(), Disposition.ACCEPT);
      reader.consumer.addCredit(got.size(), 0);
    }
    return texts;
  }

  private interface Work {
    void run() throws Exception;
  }

  /** Runs something that only the end of the broker ends. */
  private static CompletableFuture<Void> untilShutDown(Work work) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    Thread.ofVirtual()
        .start(() -> {
          try {
            work.run();
          } catch (BlipException.ShuttingDown e) {
            ended.complete(null);
          } catch (CompletionException e) {
            if (e.getCause() instanceof BlipException.ShuttingDown) {
              ended.complete(null);
            } else {
              ended.completeExceptionally(e);
            }
          } catch (Exception e) {
            ended.completeExceptionally(e);
          }
        });
    return ended;
  }
}
