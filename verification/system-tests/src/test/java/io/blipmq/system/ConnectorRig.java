package io.blipmq.system;

import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;
import io.blipmq.connectors.webhook.Endpoint;
import io.blipmq.connectors.webhook.SigningKey;
import io.blipmq.connectors.webhook.Webhook;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;

/**
 * One connector that carries the topics under its name over a {@link PoorLink}, and a reader at the
 * destination. Many rigs share the far broker.
 */
final class ConnectorRig implements AutoCloseable {
  enum Route {
    MQTT_OUT,
    MQTT_IN,
    BLIP_OUT,
    BLIP_IN,
    WEBHOOK;

    boolean isIncoming() {
      return this == MQTT_IN || this == BLIP_IN;
    }
  }

  private static final Executor THREADS = Thread::startVirtualThread;

  final Route route;
  final String name;
  final PoorLink link;

  /** The topic for which the webhook's server answers 500. */
  volatile String refusedTopic = "";

  private final BlipMQ far;
  private final EmbeddedOptions journal;
  private final Queue<Map.Entry<String, String>> arrivals = new ConcurrentLinkedQueue<>();
  private BlipMQ near;
  private HttpServer server;
  private Bridge bridge;
  private Webhook webhook;

  ConnectorRig(Route route, String name, BlipMQ far, int farPort, Path folder) throws IOException {
    this.route = route;
    this.name = name;
    this.far = far;
    this.journal = EmbeddedOptions.journaled(folder.resolve(name));
    this.near = BlipMQ.open(journal);
    if (route == Route.WEBHOOK) {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      server.setExecutor(THREADS);
      server.createContext(
          "/",
          exchange -> {
            String topic = exchange.getRequestHeaders().getFirst("Blipmq-Topic");
            byte[] body = exchange.getRequestBody().readAllBytes();
            boolean refused = topic.equals(refusedTopic);
            if (!refused) {
              arrivals.add(Map.entry(topic, new String(body, StandardCharsets.UTF_8)));
            }
            exchange.sendResponseHeaders(refused ? 500 : 204, -1);
            exchange.close();
          });
      server.start();
    }
    link = new PoorLink(server == null ? farPort : server.getAddress().getPort());
  }

  BlipMQ source() {
    return route.isIncoming() ? far : near;
  }

  BlipMQ destination() {
    return route.isIncoming() ? near : far;
  }

  String topic(String level) {
    return name + "/" + level;
  }

  /** Records the messages that reach the destination. */
  void read(String level) {
    if (route != Route.WEBHOOK) {
      var _ =
          destination()
              .subscribe(topic(level), SubscribeOptions.group("reader"))
              .listen(THREADS, one -> arrivals.add(Map.entry(one.topic(), one.text())));
    }
  }

  /** Returns the texts that have arrived on a topic, in order and with any duplicates. */
  List<String> arrived(String level) {
    return arrivals.stream()
        .filter(one -> one.getKey().equals(topic(level)))
        .map(Map.Entry::getValue)
        .toList();
  }

  /** Publishes at the source with one key, without waiting in between. */
  void publish(String level, QoS qos, List<String> texts) {
    texts.stream()
        .map(text -> Message.builder(text).key("k").qos(qos).build())
        .map(source().topic(topic(level))::publishAsync)
        .toList()
        .forEach(confirmation -> confirmation.join());
  }

  void start(String level) {
    if (route == Route.WEBHOOK) {
      URI url = URI.create("http://127.0.0.1:" + link.port());
      webhook =
          Webhook.start(
              near,
              topic(level),
              SubscribeOptions.group("hook").withRetryBackoff(Duration.ofMillis(20)),
              Endpoint.of(url, SigningKey.of(SigningKey.generate())).withPrivateAddresses());
      return;
    }
    // With this limit, an outage of seconds is like one of days.
    var how =
        ConnectOptions.to("127.0.0.1:" + link.port()).withReconnectLimit(Duration.ofMillis(1));
    Remote remote =
        route == Route.BLIP_IN || route == Route.BLIP_OUT
            ? new Remote.Blip(how)
            : Remote.Mqtt.at("127.0.0.1", link.port());
    List<String> patterns = List.of(topic(level));
    bridge =
        Bridge.start(
            near,
            route.isIncoming()
                ? new BridgeOptions(name, remote, List.of(), patterns)
                : new BridgeOptions(name, remote, patterns, List.of()));
  }

  /** Stops the connector, and restarts its broker. */
  void restartBroker() {
    stop();
    near = BlipMQ.open(journal);
  }

  boolean isUp() {
    return bridge == null ? webhook.stats().failure().isEmpty() : bridge.stats().connected();
  }

  boolean reportsFailure() {
    return (bridge == null ? webhook.stats().failure() : bridge.stats().failure()).isPresent();
  }

  long forwarded() {
    return bridge == null
        ? webhook.stats().delivered()
        : bridge.stats().sent() + bridge.stats().received();
  }

  long dropped() {
    return bridge == null ? webhook.dropped() : bridge.dropped();
  }

  Map<String, String> warnings() {
    return bridge == null ? webhook.warnings() : bridge.warnings();
  }

  long deadLetters() {
    return source().admin().deadLetters("", 1_000).stream()
        .filter(letters -> letters.topic().startsWith(topic("")))
        .count();
  }

  private void stop() {
    if (bridge != null) {
      bridge.close();
    }
    if (webhook != null) {
      webhook.close();
    }
    near.close();
  }

  @Override
  public void close() throws IOException {
    link.close();
    stop();
    if (server != null) {
      server.stop(0);
    }
  }
}
