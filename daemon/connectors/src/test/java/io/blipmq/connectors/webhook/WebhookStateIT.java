package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The counters and warnings of a webhook, and the messages that it leaves with its group. */
final class WebhookStateIT {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("hook").withMaxRetries(0);

  private final BlipMQ broker = BlipMQ.open();
  private final HttpPeer peer = new HttpPeer();

  WebhookStateIT() throws IOException {}

  @AfterEach
  void close() throws IOException {
    broker.close();
    peer.close();
  }

  private Webhook start(Message... backlog) throws InterruptedException {
    broker.subscribe("t", GROUP).close();
    for (Message message : backlog) {
      broker.topic("t").publish(message);
    }
    return Webhook.start(broker, "t", GROUP, peer.endpoint());
  }

  private static Message once(String text) {
    return Message.builder(text).key("k").qos(QoS.AT_MOST_ONCE).build();
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(HttpPeer.LONG).until(condition);
  }

  private boolean hasLeft() {
    return broker.topics().describe("t").subscriptions().getFirst().consumers() == 0;
  }

  private long lag() {
    return broker.topics().describe("t").subscriptions().getFirst().lag();
  }

  @Test
  void dropsAFailedQos0MessageAndKeepsWarningAfterASuccess() throws Exception {
    try (Webhook webhook = start(once("a"), once("b"))) {
      assertThat(webhook.warnings()).isEmpty();
      peer.request().answer(500);
      HttpPeer.Request second = peer.request();
      assertThat(second.body()).isEqualTo("b");
      assertThat(webhook.stats().failure()).contains("the server answered 500");
      second.answer(200);
      until(() -> webhook.stats().delivered() == 1);

      assertThat(webhook.stats())
          .isEqualTo(new WebhookStats(1, 1, Optional.empty(), Optional.empty()));
      assertThat(webhook.dropped()).isOne();
      assertThat(webhook.warnings().get("message-dropped"))
          .contains("on t was dropped: the server answered 500. Dropped so far: 1.");
    }
  }

  @Test
  void aBrokenConnectionUsesAnAttempt() throws Exception {
    try (Webhook webhook = start(Message.of("a"));
        Consumer dead = broker.topic("$dlq/t/hook").subscribe("reader")) {
      peer.request().client().close();
      assertThat(dead.receive(HttpPeer.LONG).orElseThrow().headers().get("blip-dead-detail"))
          .contains("the server closed the connection without an answer");
      assertThat(webhook.dropped()).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({"600, 3600", "3600, 600"})
  void theLongerOfTwoPausesAppliesAndTheMessagesWait(int first, int second) throws Exception {
    try (Webhook webhook = start(Message.of("a"), Message.of("b"))) {
      Instant before = Instant.now();
      List<HttpPeer.Request> requests = List.of(peer.request(), peer.request());
      requests.getFirst().answer(429, first);
      until(() -> webhook.stats().failed() == 1);
      requests.getLast().answer(503, second);
      until(this::hasLeft);

      assertThat(webhook.stats().pausedUntil().orElseThrow())
          .isBetween(before.plusSeconds(3_540), Instant.now().plusSeconds(3_660));
      assertThat(webhook.warnings()).containsOnlyKeys("paused");
    }
    assertThat(lag()).isEqualTo(2);
  }

  @Test
  void aStoppedWebhookDoesNotPromiseToResume() throws Exception {
    try (Webhook webhook = start(Message.of("a"), Message.of("b"))) {
      List<HttpPeer.Request> requests = List.of(peer.request(), peer.request());
      requests.getFirst().answer(429, 600);
      requests.getLast().answer(410);
      until(this::hasLeft);
      assertThat(webhook.stats().failure().orElseThrow()).contains("410 (Gone)");
      assertThat(webhook.warnings()).isEmpty();
    }
    assertThat(lag()).isEqualTo(2);
  }

  @Test
  void closingDuringAPauseCountsTheQos0MessagesThatItHolds() throws Exception {
    Webhook webhook = start(once("a"), once("b"), once("c"));
    try (webhook) {
      HttpPeer.Request first = peer.request();
      until(() -> lag() == 0);
      first.answer(429, 600);
      until(this::hasLeft);
      assertThat(webhook.dropped()).isOne();
    }
    assertThat(webhook.dropped()).isEqualTo(3);
    assertThat(webhook.stats().failed()).isOne();
    assertThat(webhook.warnings().get("message-dropped")).contains("stopped before it was sent");
  }

  @Test
  void closingWaitsForARequestAndAcknowledgesItsMessage() throws Exception {
    try (Webhook webhook = start(Message.of("a"))) {
      HttpPeer.Request request = peer.request();
      Thread closing = Thread.startVirtualThread(webhook::close);
      assertThat(closing.join(Duration.ofMillis(50))).isFalse();
      request.answer(200);
      closing.join();
      assertThat(hasLeft()).isTrue();
      assertThat(lag()).isZero();
    }
  }

  @Test
  @Tag("slow")
  void aSuccessRestartsTheDoublingOfPauses() throws Exception {
    try (Webhook webhook = start(Message.of("a"))) {
      peer.request().answer(429);
      peer.request().answer(200);
      until(() -> webhook.stats().delivered() == 1);
      assertThat(webhook.stats().pausedUntil()).isEmpty();

      broker.topic("t").publish(once("b"));
      peer.request().answer(429);
      until(() -> webhook.stats().failed() == 2);
      assertThat(webhook.stats().pausedUntil().orElse(Instant.MIN))
          .isBeforeOrEqualTo(Instant.now().plusSeconds(1));
    }
  }
}
