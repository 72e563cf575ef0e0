package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.wire.ClientFrame;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Messages that wait on the way: in the client or on a dead link. */
final class LateBytesIT {
  private static final Duration LONG = Duration.ofSeconds(20);

  private static ServerSocket listen() throws IOException {
    return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  }

  private static CompletableFuture<BlipMQ> connect(ServerSocket to, ClientConfig config) {
    ConnectOptions options = ConnectOptions.to("127.0.0.1:" + to.getLocalPort());
    return CompletableFuture.supplyAsync(
        () -> RemoteBroker.connect(options, config), Thread::startVirtualThread);
  }

  /** One connection through a proxy, which can keep the client's bytes and pass them on later. */
  private static final class Link implements AutoCloseable {
    final Socket client;
    final Socket broker;
    final CompletableFuture<byte[]> kept = new CompletableFuture<>();
    final CompletableFuture<Void> brokerEnded = new CompletableFuture<>();
    volatile boolean keeps;

    Link(ServerSocket proxy, int port) throws IOException {
      client = proxy.accept();
      broker = new Socket(InetAddress.getLoopbackAddress(), port);
      Thread.startVirtualThread(() -> pump(client, broker));
      Thread.startVirtualThread(() -> {
        pump(broker, client);
        brokerEnded.complete(null);
      });
    }

    private void pump(Socket from, Socket to) {
      byte[] bytes = new byte[8_192];
      try {
        InputStream in = from.getInputStream();
        for (int n = in.read(bytes); n >= 0; n = in.read(bytes)) {
          if (!keeps) {
            to.getOutputStream().write(bytes, 0, n);
          } else if (from.equals(client)) {
            kept.complete(Arrays.copyOf(bytes, n));
          }
        }
      } catch (IOException e) {
        // The link has ended.
      }
    }

    @Override
    public void close() throws IOException {
      client.close();
      broker.close();
    }
  }

  @Test
  void lateMessagesOfAnEarlierConnectionDoNotFollowNewerOnes() throws Exception {
    try (LoopbackBroker broker = LoopbackBroker.inMemory();
        ServerSocket proxy = listen()) {
      var connecting = connect(proxy, ClientConfig.defaults());
      try (Link first = new Link(proxy, broker.port());
          BlipMQ client = connecting.join()) {
        first.keeps = true;
        client.topic("t").publish(Message.builder("old").qos(QoS.AT_MOST_ONCE).build());
        byte[] late = first.kept.join();
        first.client.close();
        try (Link _ = new Link(proxy, broker.port())) {
          client.publish("t", "new");
          first.broker.getOutputStream().write(late);
          first.broker.shutdownOutput();
          assertThat(first.brokerEnded).succeedsWithin(LONG);
          assertThat(client.topics().describe("t").published()).isOne();
        }
      }
    }
  }

  @Test
  void requestsThatWaitBehindAFullTopicOutlastAReconnect() throws Exception {
    try (LoopbackBroker broker = LoopbackBroker.withMaxUnconfirmed(1_000);
        BlipMQ reader = broker.connect();
        ServerSocket proxy = listen()) {
      reader
          .topics()
          .create(
              "t", TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.BLOCK));
      reader.subscribe("t", "g").close();
      reader.publish("t", "fills");
      var connecting = connect(proxy, ClientConfig.defaults());
      try (Link first = new Link(proxy, broker.port());
          BlipMQ client = connecting.join()) {
        String blocked = "x".repeat(2_000);
        long before = broker.receivedBytes();
        client.topic("t").publish(Message.builder(blocked).qos(QoS.AT_MOST_ONCE).build());
        await().until(() -> broker.receivedBytes() > before + blocked.length());
        first.keeps = true;
        client.topic("t").publish(Message.builder("waits").qos(QoS.AT_MOST_ONCE).build());
        first.broker.getOutputStream().write(first.kept.join());
        first.client.close();
        try (Link _ = new Link(proxy, broker.port())) {
          client.publish("other", "after the claim");
          assertThat(reader.topics().describe("t").published()).isOne();
          Consumer group = reader.subscribe("t", "g");
          for (String expected : List.of("fills", blocked, "waits")) {
            Optional<Delivery> next = group.receive(LONG);
            assertThat(next.map(Delivery::text)).hasValue(expected);
            group.ack(next.orElseThrow());
          }
        }
      }
    }
  }

  @Test
  void aConnectionThatIsGivenUpIsReset() throws Exception {
    var timing = new ManualTiming();
    try (ScriptedPeer broker = ScriptedPeer.open()) {
      var connected = broker.connect(broker.options(), ClientConfig.defaults().withTiming(timing));
      try (BlipMQ _ = connected.client()) {
        timing.advance(Duration.ofSeconds(10));
        connected.peer().expect(ClientFrame.Ping.class);
        timing.advance(Duration.ofSeconds(10));
        connected.peer().expectEnd();
        assertThat(connected.peer().wasReset()).isTrue();
      }
    }
  }

  @Test
  void aResentRequestCarriesOnlyItsRemainingTime() throws Exception {
    var timing = new ManualTiming();
    try (ScriptedPeer broker = ScriptedPeer.open()) {
      var connected = broker.connect(broker.options(), ClientConfig.defaults().withTiming(timing));
      PeerConnection peer = connected.peer();
      var opening =
          CompletableFuture.supplyAsync(connected.client()::requester, Thread::startVirtualThread);
      peer.subscribed(1, Requester.DEFAULT_INBOX);
      Requester requester = opening.join();
      Duration timeout = Duration.ofSeconds(60);
      var _ = requester.requestAsync("t", Message.builder("ask").key("k").build(), timeout);
      Message sent = peer.expectPublish().messages().getFirst();
      assertThat(sent.ttlMillis()).isEqualTo(60_000);
      var _ =
          requester.requestAsync("t", Message.builder("own").ttlMillis(90_000).build(), timeout);
      peer.expectPublish();

      long before = timing.nanoTime();
      timing.advance(Duration.ofSeconds(9));
      peer.close();
      try (PeerConnection again = PublishIT.reconnect(broker, timing)) {
        again.subscribed(1, Requester.DEFAULT_INBOX);
        PeerConnection.Frame.Publish frame = again.expectPublish();
        Message resent = frame.messages().getFirst();
        long waited = Duration.ofNanos(timing.nanoTime() - before).toMillis();
        assertThat(resent.ttlMillis()).isBetween(60_000 - waited, 51_000L);
        assertThat(resent.createdMillis() + resent.ttlMillis())
            .isEqualTo(sent.createdMillis() + 60_000);
        assertThat(resent.text()).isEqualTo("ask");
        PeerConnection.Frame.Publish own = again.expectPublish();
        assertThat(own.messages().getFirst().ttlMillis()).isEqualTo(90_000);
        again.confirm(frame, 0);
        again.confirm(own, 1);
      }
      var closing =
          CompletableFuture.runAsync(connected.client()::close, Thread::startVirtualThread);
      await()
          .until(() -> {
            timing.advance(Duration.ofSeconds(1));
            return closing.isDone();
          });
    }
  }
}
