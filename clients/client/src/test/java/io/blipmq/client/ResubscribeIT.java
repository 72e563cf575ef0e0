package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer returns to a broker that has no memory for its subscription. */
final class ResubscribeIT {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration REPORT = Duration.ofMillis(10);

  private final ManualTiming timing = new ManualTiming();
  private final ScriptedPeer broker = ScriptedPeer.open();
  private BlipMQ client;
  private PeerConnection peer;

  @BeforeEach
  void connect() {
    var connected =
        broker.connect(
            broker.options().withReconnectLimit(Duration.ofSeconds(2)),
            ClientConfig.defaults().withTiming(timing));
    client = connected.client();
    peer = connected.peer();
  }

  @AfterEach
  void close() {
    peer.close();
    broker.close();
    client.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void continuesOnceTheBrokerHasRoom(boolean group) throws InterruptedException {
    Consumer consumer = returning(group ? SubscribeOptions.group("g") : SubscribeOptions.unnamed());
    ClientFrame.Subscribe refused = refuse();
    awaitRetry();

    assertThat(peer.subscribed(2, "t")).usingRecursiveComparison().isEqualTo(refused);
    peer.deliver(2, 0, "a");
    assertThat(consumer.receive().text()).isEqualTo("a");
  }

  @Test
  void joinsAGroupThatTheBrokerHadToCreateAgain() throws InterruptedException {
    Consumer consumer = returning(SubscribeOptions.group("g"));
    assertThat(peer.expect(ClientFrame.Subscribe.class).resumes()).isTrue();
    peer.answer(new ServerFrame.Nack(ErrorCode.SUBSCRIPTION_NOT_FOUND.number(), "created again"));

    assertThat(peer.subscribed(2, "t").resumes()).isFalse();
    peer.deliver(2, 0, "a");
    assertThat(consumer.receive().text()).isEqualTo("a");
  }

  @Test
  void reportsNoStartOfTheLostConnection() throws InterruptedException {
    Consumer consumer = subscribe(SubscribeOptions.group("g").withPrefetch(10));
    peer.deliver(1, 0, "a", "b");
    assertThat(consumer.receive().text()).isEqualTo("a");
    peer.expect(ClientFrame.Progress.class);
    assertThat(consumer.receive().text()).isEqualTo("b");
    reconnect();

    peer.subscribed(2, "t");
    peer.deliver(2, 0, "a", "b");
    assertThat(consumer.receive().text()).isEqualTo("a");
    Awaitility.await()
        .until(() -> {
          timing.advance(REPORT);
          return !peer.isQuiet();
        });
    assertThat(peer.expect(ClientFrame.Progress.class).ranges())
        .containsExactly(new ClientFrame.Range(1, 0, 0));
  }

  @Test
  void endsAtTheReconnectLimit() {
    Consumer consumer = returning(SubscribeOptions.unnamed());
    refuse();
    awaitRetry();
    refuse();
    awaitRetry();
    refuse();

    assertThatThrownBy(consumer::receive).isInstanceOf(BlipException.QueueFull.class);
  }

  @Test
  void aClosedConsumerDoesNotTryAgain() {
    Consumer consumer = returning(SubscribeOptions.unnamed());
    refuse();
    Awaitility.await().until(() -> timing.hasTimerIn(SECOND));

    consumer.close();

    Awaitility.await().until(() -> !timing.hasTimerIn(SECOND));
  }

  @Test
  void aFirstSubscriptionFailsAtOnce() {
    var refusing = CompletableFuture.runAsync(this::refuse, Thread::startVirtualThread);

    assertThatThrownBy(() -> client.subscribe("t", SubscribeOptions.unnamed()))
        .isInstanceOf(BlipException.QueueFull.class);
    refusing.join();
  }

  private Consumer returning(SubscribeOptions options) {
    Consumer consumer = subscribe(options);
    reconnect();
    return consumer;
  }

  private Consumer subscribe(SubscribeOptions options) {
    var accepting =
        CompletableFuture.runAsync(() -> peer.subscribed(1, "t"), Thread::startVirtualThread);
    Consumer consumer = client.subscribe("t", options);
    accepting.join();
    return consumer;
  }

  private void reconnect() {
    peer.close();
    Duration backoff = ClientConfig.defaults().firstBackoff();
    // The timer of a report is due sooner than any backoff, and ends with its connection.
    Awaitility.await()
        .until(() -> !timing.hasTimerWithin(REPORT) && timing.hasTimerWithin(backoff));
    timing.advance(backoff);
    peer = broker.accept().welcome();
  }

  private ClientFrame.Subscribe refuse() {
    ClientFrame.Subscribe request = peer.expect(ClientFrame.Subscribe.class);
    peer.answer(new ServerFrame.Nack(ErrorCode.QUEUE_FULL.number(), "no memory"));
    return request;
  }

  private void awaitRetry() {
    Awaitility.await().until(() -> timing.hasTimerIn(SECOND));
    timing.advance(SECOND);
  }
}
