package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.Consumer;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.WorkTracker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What waits in the client, for a connection or for the program, and for how long. */
final class WaitingIT {
  private static final Duration LONG = Duration.ofSeconds(30);

  @Test
  void theClientOutlastsAnOutageButItsCallsDoNot() throws InterruptedException {
    var timing = new ManualTiming();
    var up = new AtomicBoolean();
    LoopbackBroker first = LoopbackBroker.inMemory();
    int port = first.port();
    ConnectOptions options =
        ConnectOptions.to("127.0.0.1:" + port)
            .withListener(event -> up.set(event instanceof ConnectionEvent.Connected));
    try (BlipMQ client =
        RemoteBroker.connect(options, ClientConfig.defaults().withTiming(timing))) {
      Consumer orders = client.subscribe("orders", "g");
      await().untilTrue(up);
      first.close();
      await().untilFalse(up);

      List<CompletableFuture<?>> calls =
          List.of(
              orders.seek(StartPosition.latest()),
              orders.commit(100),
              CompletableFuture.supplyAsync(orders::positions, Thread::startVirtualThread));
      await()
          .atMost(LONG)
          .until(() -> {
            timing.advance(Duration.ofDays(1));
            return calls.stream().allMatch(CompletableFuture::isDone);
          });
      assertThat(calls)
          .allSatisfy(
              call -> assertThat(call.exceptionNow()).isInstanceOf(BlipException.TimedOut.class));

      try (LoopbackBroker second = LoopbackBroker.on("127.0.0.1", port);
          BlipMQ writer = second.connect()) {
        writer.publish("orders", "hats");
        await()
            .atMost(LONG)
            .until(() -> {
              timing.advance(Duration.ofMillis(200));
              return up.get();
            });

        // Neither the seek nor the commit has been sent late.
        assertThat(orders.receive(LONG).orElseThrow().text()).isEqualTo("hats");
        assertThat(orders.position().committed()).isZero();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "true,AT_LEAST_ONCE",
    "false,AT_LEAST_ONCE",
    "true,AT_MOST_ONCE",
    "false,AT_MOST_ONCE"
  })
  void aMessageThatExpiresInTheBufferIsNotDelivered(boolean grouped, QoS qos)
      throws InterruptedException {
    try (LoopbackBroker broker = LoopbackBroker.inMemory();
        BlipMQ client = broker.connect()) {
      var options =
          grouped ? SubscribeOptions.group("g").withMaxRetries(0) : SubscribeOptions.unnamed();
      List<Gap> gaps = new CopyOnWriteArrayList<>();
      Consumer commands =
          client.subscribe(
              "commands", (grouped ? options : options.withGapListener(gaps::add)).withPrefetch(2));
      Duration ttl = Duration.ofMillis(300);
      await()
          .atMost(LONG)
          .until(() -> {
            client.publish("commands", Message.builder("stale").qos(qos).ttl(ttl).build());
            return ((WorkTracker<?>) commands).buffers(_ -> true);
          });
      client.publish("commands", "fresh");
      long beganNanos = System.nanoTime();
      await().until(() -> System.nanoTime() - beganNanos > 2 * ttl.toNanos());

      assertThat(commands.receive(LONG).orElseThrow().text()).isEqualTo("fresh");
      assertThat(gaps.isEmpty()).as("whether no gap was reported").isEqualTo(grouped);
      assertThat(client.admin().deadLetters("", 10)).isEmpty();
    }
  }
}
