package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a subscriber asks for its positions, after it has reconnected with an unsettled message. */
final class PositionChecksIT {
  private static final int MAX_PAUSES = 10;

  private final ScriptedPeer broker = ScriptedPeer.open();
  private final ManualTiming timing = new ManualTiming();
  private final ScriptedPeer.Connected first =
      broker.connect(broker.options(), ClientConfig.defaults().withTiming(timing));
  private final BlipMQ client = first.client();
  private final Message message = Message.of("position");
  private PeerConnection peer = first.peer();

  @AfterEach
  void close() {
    broker.close();
    peer.close();
    client.close();
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "160, 6"})
  void waitingForManyTopicsAsksSeldom(int topics, int pauses) throws InterruptedException {
    reconnectWith(topics);
    assertThat(pausesUntilItAsks()).isEqualTo(pauses);
  }

  @Test
  void aGapInPlaceOfTheRepeatsEndsTheWaiting() throws InterruptedException {
    reconnectWith(160);
    peer.send(0, new ServerFrame.Missed(1, Gap.possible("their time to live ended")));
    assertThat(pausesUntilItAsks()).isOne();
  }

  @Test
  void repeatsThatHaveArrivedNeedNoQuestion() throws InterruptedException {
    reconnectWith(1);
    peer.deliver(1, 0, message);
    assertThat(pausesUntilItAsks()).isEqualTo(MAX_PAUSES);
  }

  private void reconnectWith(int topics) throws InterruptedException {
    CompletableFuture<Consumer> consumer =
        CompletableFuture.supplyAsync(
            () -> client.subscribe("fleet/#"), Thread::startVirtualThread);
    admit(topics);
    peer.deliver(1, 0, message);
    assertThat(consumer.join().receive(Duration.ofSeconds(30))).isPresent();
    timing.advance(Duration.ofSeconds(2));
    assertThat(hasAsked()).isFalse();
    peer.close();
    var next = CompletableFuture.supplyAsync(broker::accept, Thread::startVirtualThread);
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          timing.advance(Duration.ofMillis(5));
          return next.isDone();
        });
    peer = next.join().welcome();
    admit(1);
  }

  private void admit(int topics) {
    peer.expect(ClientFrame.Subscribe.class);
    peer.answer(new ServerFrame.Subscribed(1, Optional.empty(), Optional.of("start")));
    for (int cursor = 1; cursor <= topics; cursor++) {
      peer.send(0, new ServerFrame.Cursor(1, cursor, 0, "fleet/" + cursor));
    }
  }

  private int pausesUntilItAsks() {
    int pauses = 0;
    for (; !hasAsked() && pauses < MAX_PAUSES; pauses++) {
      timing.advance(Duration.ofSeconds(2));
    }
    return pauses;
  }

  /** Two publishes in a row come after all that the client's timers have sent. */
  private boolean hasAsked() {
    boolean asked = false;
    for (int i = 0; i < 2; i++) {
      var confirmed = client.topic("marker").publishAsync(message);
      PeerConnection.Frame frame = peer.next();
      for (; frame instanceof PeerConnection.Frame.Request request; frame = peer.next()) {
        asked |= request.frame() instanceof ClientFrame.Positions;
      }
      peer.confirm((PeerConnection.Frame.Publish) frame, 0);
      confirmed.join();
    }
    return asked;
  }
}
