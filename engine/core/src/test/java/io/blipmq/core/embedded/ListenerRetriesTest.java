package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.RetryLaterException;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How often a listener without a group retries, and how much it holds meanwhile. */
final class ListenerRetriesTest {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final ListenOptions QUIET = ListenOptions.inTurn().withFailures((_, _) -> {});

  private final AtomicInteger calls = new AtomicInteger();

  @ParameterizedTest
  @CsvSource({"0,-1,1", "6,-1,7", "6,1,2"})
  void theBrokersRetriesApplyUnlessTheSubscriberHasItsOwn(int ofBroker, int own, int expected)
      throws InterruptedException {
    var retries =
        GroupSettings.unchanged().withMaxRetries(ofBroker).withRetryBackoff(Duration.ofMillis(1));
    var options = SubscribeOptions.unnamed();
    try (BlipMQ bus =
        BlipMQ.open(EmbeddedOptions.inMemory(), BrokerSettings.defaults().withGroups(retries))) {
      Listening listening =
          bus.subscribe("t", own < 0 ? options : options.withMaxRetries(own))
              .listen(
                  QUIET,
                  _ -> {
                    calls.incrementAndGet();
                    throw new IllegalStateException("the database is busy");
                  });
      bus.publish("t", "order");

      assertThat(listening.drain(LONG)).isTrue();
      assertThat(calls).hasValue(expected);
    }
  }

  @Test
  void postponingDoesNotRenewTheRetries() throws InterruptedException {
    var options = SubscribeOptions.unnamed().withRetryBackoff(Duration.ofMillis(1));
    try (BlipMQ bus = BlipMQ.open()) {
      Listening listening =
          bus.subscribe("t", options.withMaxRetries(2))
              .listen(
                  QUIET,
                  _ -> {
                    throw calls.incrementAndGet() % 2 == 0
                        ? new RetryLaterException(Duration.ZERO)
                        : new IllegalStateException("the database is busy");
                  });
      bus.publish("t", Message.builder("order").key("k").build());

      assertThat(listening.drain(LONG)).isTrue();
      assertThat(calls).hasValue(5);
    }
  }

  @Test
  void aListenerTakesNoMoreWhileItsPostponedKeysAreLarge() throws InterruptedException {
    var ready = new AtomicBoolean();
    var postponed = new AtomicInteger();
    byte[] payload = new byte[1 << 20];
    try (BlipMQ bus = BlipMQ.open(EmbeddedOptions.inMemory().withMemoryLimitBytes(1L << 30))) {
      Consumer consumer = bus.subscribe("t");
      for (int i = 0; i < 40; i++) {
        bus.publish("t", Message.builder(payload).key("k").build());
      }
      Listening listening =
          consumer.listen(
              QUIET,
              _ -> {
                if (!ready.get()) {
                  postponed.incrementAndGet();
                  throw new RetryLaterException(Duration.ofMillis(1));
                }
                calls.incrementAndGet();
              });
      await().atMost(LONG).until(() -> inFlight(bus) >= 24);
      int before = postponed.get();
      await().atMost(LONG).until(() -> postponed.get() > before + 20);
      assertThat(inFlight(bus)).isEqualTo(24);

      ready.set(true);

      assertThat(listening.drain(LONG)).isTrue();
      assertThat(calls).hasValue(40);
    }
  }

  private static long inFlight(BlipMQ bus) {
    return bus.topics().describe("t").subscriptions().getFirst().inFlight();
  }
}
