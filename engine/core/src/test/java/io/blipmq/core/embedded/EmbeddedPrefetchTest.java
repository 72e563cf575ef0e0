package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.port.Environment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What happens to the messages behind a handler of {@code onMessage} that hangs. */
final class EmbeddedPrefetchTest {
  private static final List<String> TEXTS = List.of("a", "b", "c", "d");

  private final AtomicLong nanos = new AtomicLong(1);
  private final Broker broker =
      Broker.open(
          EmbeddedProvider.config(EmbeddedOptions.inMemory(), BrokerSettings.defaults()),
          Optional.empty(),
          Environment.stopped(nanos::get, Instant::now, new SplittableRandom(1)));
  private final BlipMQ bus = new EmbeddedBroker(broker);
  private final BlockingQueue<String> seen = new LinkedBlockingQueue<>();
  private final CompletableFuture<Void> release = new CompletableFuture<>();

  @AfterEach
  void close() {
    release.complete(null);
    bus.close();
  }

  private Listening hangOnFirstOfThree(Consumer consumer) throws InterruptedException {
    for (String text : List.of("a", "b", "c")) {
      bus.publish("t", text);
    }
    Listening listening =
        consumer.onMessage(delivery -> {
          seen.add(delivery.text() + delivery.attempt());
          release.join();
        });
    assertThat(seen.take()).isEqualTo("a1");
    return listening;
  }

  /** Handles enough messages to show the handler's pace, finishes "a", and hangs on "b". */
  private Listening hangAfterManyCalls(
      Consumer consumer, LongFunction<Duration> timeAtOffset, IntFunction<Message.Builder> message)
      throws InterruptedException {
    for (int i = 0; i < HandlerPace.WINDOW_MESSAGES; i++) {
      bus.publish("t", "");
    }
    for (int i = 0; i < TEXTS.size(); i++) {
      bus.publish("t", message.apply(i).build());
    }
    Listening listening =
        consumer.onMessage(delivery -> {
          nanos.addAndGet(timeAtOffset.apply(delivery.offset()).toNanos());
          if (delivery.offset() > HandlerPace.WINDOW_MESSAGES) {
            seen.add(delivery.text() + delivery.attempt());
            release.join();
          }
        });
    assertThat(seen.take()).isEqualTo("b1");
    return listening;
  }

  private Listening hangAfterQuickCalls(Consumer consumer) throws InterruptedException {
    return hangAfterManyCalls(consumer, _ -> Duration.ZERO, i -> Message.builder(TEXTS.get(i)));
  }

  private List<String> available(Consumer consumer) throws InterruptedException {
    return consumer.receiveBatch(10, Duration.ZERO).stream()
        .map(delivery -> delivery.text() + delivery.attempt())
        .toList();
  }

  private long inFlight() {
    return bus.topics().describe("t").subscriptions().getFirst().inFlight();
  }

  @Test
  void theyKeepTheirAttempts() throws Exception {
    hangOnFirstOfThree(bus.subscribe("t", SubscribeOptions.unnamed().withMaxRetries(0)));
    assertThat(inFlight()).isEqualTo(3);
    for (int minute = 0; minute < 130; minute++) {
      nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
      broker.runTimers();
    }
    assertThat(inFlight()).isEqualTo(2);
    release.complete(null);
    assertThat(List.of(seen.take(), seen.take())).containsExactly("b1", "c1");
  }

  @Test
  void aGroupLeavesThemToItsOtherConsumers() throws Exception {
    hangOnFirstOfThree(bus.subscribe("t", "g"));
    try (Consumer other = bus.subscribe("t", "g")) {
      assertThat(other.tryReceive().orElseThrow().text()).isEqualTo("b");
    }
  }

  @Test
  void theFinishedOnesOfTheirRunAreSettled() throws Exception {
    Consumer consumer = bus.subscribe("t");
    hangAfterQuickCalls(consumer);
    assertThat(inFlight()).isEqualTo(3);
    assertThat(consumer.position().committed()).isEqualTo(HandlerPace.WINDOW_MESSAGES + 1);
  }

  @Test
  void aQuickHandlerOfAGroupGivesThemBackUncounted() throws Exception {
    hangAfterQuickCalls(bus.subscribe("t", "g"));
    assertThat(inFlight()).isEqualTo(3);
    try (Consumer other = bus.subscribe("t", "g")) {
      nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(600));
      broker.runTimers();
      assertThat(available(other)).containsExactly("c1", "d1");
    }
  }

  @Test
  void aSlowHandlerOfAGroupLeavesThemUnread() throws Exception {
    hangAfterManyCalls(
        bus.subscribe("t", "g"), _ -> Duration.ofMillis(1), i -> Message.builder(TEXTS.get(i)));
    assertThat(inFlight()).isEqualTo(1);
  }

  @Test
  void aGroupLeavesThemUnreadIfTheyHaveKeys() throws Exception {
    hangAfterManyCalls(
        bus.subscribe("t", "g"), _ -> Duration.ZERO, i -> Message.builder(TEXTS.get(i)).key("k"));
    assertThat(inFlight()).isEqualTo(1);
  }

  @Test
  void unsubscribingRepeatsOnlyTheRunningOne() throws Exception {
    hangAfterQuickCalls(bus.subscribe("t", "g")).unsubscribe();
    try (Consumer other = bus.subscribe("t", "g")) {
      assertThat(available(other)).containsExactly("b2", "c1", "d1");
    }
  }

  @Test
  void aPauseHoldsThemBack() throws Exception {
    hangAfterQuickCalls(bus.subscribe("t", "g"));
    bus.admin().pause("t", "g");
    release.complete(null);
    await().until(() -> inFlight() == 0);
    assertThat(seen).isEmpty();
    bus.admin().resume("t", "g");
    assertThat(List.of(seen.take(), seen.take())).containsExactly("c1", "d1");
  }

  @Test
  void aPurgeDropsThoseOfAGroup() throws Exception {
    hangAfterQuickCalls(bus.subscribe("t", "g"));
    bus.admin().purge("t");
    bus.publish("t", "e");
    release.complete(null);
    assertThat(seen.take()).isEqualTo("e1");
  }

  @Test
  void aHandlerThatWasQuickLongAgoLeavesThemUnread() throws Exception {
    hangAfterManyCalls(
        bus.subscribe("t", "g"),
        offset -> Duration.ofSeconds(offset == HandlerPace.WINDOW_MESSAGES - 1 ? 1 : 0),
        i -> Message.builder(TEXTS.get(i)));
    assertThat(inFlight()).isEqualTo(1);
  }

  @Test
  void anUrgentMessageOvertakesThem() throws Exception {
    hangOnFirstOfThree(bus.subscribe("+", SubscribeOptions.unnamed().withPriority("urgent", "t")));
    bus.publish("urgent", "d");
    release.complete(null);
    assertThat(seen.take()).isEqualTo("d1");
  }

  @Test
  void aSeekSkipsThem() throws Exception {
    Consumer consumer = bus.subscribe("t");
    hangOnFirstOfThree(consumer);
    consumer.seek(new StartPosition.Latest()).join();
    bus.publish("t", "d");
    release.complete(null);
    assertThat(seen.take()).isEqualTo("d1");
  }

  @Test
  void theyEndWithTheBroker() throws Exception {
    Listening listening = hangOnFirstOfThree(bus.subscribe("t"));
    // The bus would first wait for the handler.
    broker.close();
    release.complete(null);
    listening.ended().get();
    assertThat(seen).isEmpty();
  }
}
