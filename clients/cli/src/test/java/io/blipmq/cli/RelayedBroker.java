package io.blipmq.cli;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.RetainedSource;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** A broker in this process, behind a link that a test can cut. */
final class RelayedBroker implements AutoCloseable {
  static final Duration LONG = Duration.ofSeconds(30);

  BlipMQ broker = open();

  private final ServerSocket entrance = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new ArrayList<>();
  private boolean down;

  RelayedBroker() throws IOException {
    Thread.startVirtualThread(() -> {
      try {
        while (!entrance.isClosed()) {
          relay(entrance.accept());
        }
      } catch (IOException e) {
        // The test is over.
      }
    });
  }

  private static BlipMQ open() {
    return BlipMQ.open(
        EmbeddedOptions.inMemory(),
        BrokerSettings.defaults()
            .withListen("127.0.0.1:0")
            .withServerSetting("server.max_message_size_bytes", "1024")
            .withServerSetting("server.shutdown_timeout_ms", "100"));
  }

  static ConditionFactory await() {
    return Awaitility.await().atMost(LONG).pollInterval(Duration.ofMillis(2));
  }

  static void retain(BlipMQ broker, String topic, String text) throws InterruptedException {
    broker.publish(topic, Message.builder(text).retained().build());
  }

  static Map<String, String> retained(BlipMQ broker) {
    return ((RetainedSource<?>) broker.admin())
        .retained("#", "", 1_000).stream()
            .collect(Collectors.toMap(Map.Entry::getKey, one -> ((Message) one.getValue()).text()));
  }

  /** Returns the texts that a new subscriber gets, with "gap" for each gap. */
  static List<String> follow(BlipMQ broker, String pattern) {
    List<String> got = new CopyOnWriteArrayList<>();
    var options =
        SubscribeOptions.unnamed().withPublicationOrder().withGapListener(_ -> got.add("gap"));
    var ignored = broker.subscribe(pattern, options).listen(one -> got.add(one.text()));
    return got;
  }

  int port() {
    return entrance.getLocalPort();
  }

  ConnectOptions address() {
    return ConnectOptions.to("127.0.0.1:" + port());
  }

  BridgeOptions bridge(List<String> out, List<String> in) {
    return new BridgeOptions("b", new Remote.Blip(address()), out, in);
  }

  private synchronized void relay(Socket client) throws IOException {
    if (down) {
      client.close();
      return;
    }
    Socket server = new Socket(entrance.getInetAddress(), broker.port().orElseThrow());
    sockets.addAll(List.of(client, server));
    Thread.startVirtualThread(() -> copy(client, server));
    Thread.startVirtualThread(() -> copy(server, client));
  }

  private static void copy(Socket from, Socket to) {
    try (to) {
      to.setTcpNoDelay(true);
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      // The link was cut.
    }
  }

  synchronized void cut() throws IOException {
    down = true;
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  synchronized void heal() {
    down = false;
  }

  /** Cuts the link, and puts an empty broker behind it. */
  synchronized void replace() throws IOException {
    cut();
    broker.close();
    broker = open();
  }

  @Override
  public void close() throws IOException {
    entrance.close();
    cut();
    broker.close();
  }
}
