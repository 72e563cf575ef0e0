package io.blipmq.stress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import io.blipmq.api.Confirmation;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.testkit.Got;
import io.blipmq.testkit.SentBatch;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/**
 * Load through the other protocols: clients publish by MQTT, HTTP, and Redis's LPUSH and XADD, and
 * an MQTT session has to get all that was confirmed to them, in order. None sends a message twice,
 * so their messages are in the load's model too, and its groups read them.
 */
final class OtherProtocols {
  private static final String BY_MQTT = "area/mqtt";
  private static final String BY_HTTP = "area/http";
  private static final String BY_LPUSH = "area/list";
  private static final String BY_XADD = "area/stream";
  private static final List<String> TOPICS = List.of(BY_MQTT, BY_HTTP, BY_LPUSH, BY_XADD);
  private static final int TIMEOUT_SECONDS = 3;

  /** Paho logs each lost connection here. The JDK forgets an unreferenced logger's level. */
  private static final Logger PAHO = Logger.getLogger("org.eclipse.paho");

  private final KillLoopLoad load;

  // The numbers of the confirmed messages, by topic. Guarded by this.
  private final Map<String, List<Integer>> confirmed =
      TOPICS.stream().collect(toMap(topic -> topic, _ -> new ArrayList<>()));
  private final Set<Integer> arrived = new LinkedHashSet<>();

  /** Publishes a message, and says whether it was confirmed. */
  private interface Sender {
    boolean send(String payload) throws IOException, InterruptedException, MqttException;
  }

  OtherProtocols(KillLoopLoad load) {
    this.load = load;
  }

  /** Runs until the program ends. */
  void publish(List<String> nodes) throws MqttException {
    MqttClient mqtt = client("publisher", nodes);
    keepSending(
        BY_MQTT,
        payload -> {
          if (!mqtt.isConnected()) {
            mqtt.connect(options(nodes, true));
          }
          mqtt.publish(BY_MQTT, payload.getBytes(UTF_8), 1, false);
          return true;
        });
    HttpClient http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NORMAL)
            .build();
    keepSending(
        BY_HTTP,
        payload -> {
          String node = anyOf(nodes, payload);
          HttpRequest request =
              HttpRequest.newBuilder(
                      URI.create("http://" + node + "/api/v1/topics/area%2Fhttp/messages"))
                  .POST(HttpRequest.BodyPublishers.ofString(payload))
                  .timeout(Duration.ofSeconds(TIMEOUT_SECONDS))
                  .build();
          return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
        });
    keepSending(BY_LPUSH, payload -> push(anyOf(nodes, payload), payload));
    keepSending(BY_XADD, payload -> add(anyOf(nodes, payload), payload));
  }

  /** Picks a node by the payload's hash; two times in three it is a follower. */
  private static String anyOf(List<String> nodes, String payload) {
    return nodes.get(Math.floorMod(payload.hashCode(), nodes.size()));
  }

  private static boolean push(String node, String payload) throws IOException {
    try (var redis = new RedisSocket(node, TIMEOUT_SECONDS)) {
      // A list that nobody pops would hold back the journal.
      redis.send("RPOP", BY_LPUSH, "100").reply();
      return redis.send("LPUSH", BY_LPUSH, payload).reply().startsWith(":");
    }
  }

  private static boolean add(String node, String payload) throws IOException {
    try (var redis = new RedisSocket(node, TIMEOUT_SECONDS)) {
      return redis.send("XADD", BY_XADD, "*", "payload", payload).reply().matches("\\d+-\\d+");
    }
  }

  /** Whether a node, asked as a Sentinel, names the leader, and confirms an entry sent to it. */
  static boolean servesRedis(String node, String leader) {
    try (var redis = new RedisSocket(node, TIMEOUT_SECONDS)) {
      String master = redis.send("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster").reply();
      return master.replace(' ', ':').equals(leader)
          && redis.send("XADD", "redis-probe", "*", "via", node).reply().matches("\\d+-\\d+");
    } catch (IOException e) {
      return false;
    }
  }

  private static MqttClient client(String name, List<String> nodes) throws MqttException {
    var client = new MqttClient("tcp://" + nodes.getFirst(), name, new MemoryPersistence());
    client.setTimeToWait(10_000);
    return client;
  }

  private static MqttConnectOptions options(List<String> nodes, boolean clean) {
    var options = new MqttConnectOptions();
    options.setServerURIs(nodes.stream().map(node -> "tcp://" + node).toArray(String[]::new));
    options.setMqttVersion(MqttConnectOptions.MQTT_VERSION_3_1_1);
    options.setCleanSession(clean);
    options.setConnectionTimeout(1);
    options.setKeepAliveInterval(TIMEOUT_SECONDS);
    return options;
  }

  /** Subscribes once: each later leader has to know the session. */
  void subscribe(List<String> nodes) throws MqttException {
    PAHO.setLevel(Level.OFF);
    MqttClient session = client("session", nodes);
    session.connect(options(nodes, false));
    for (String topic : TOPICS) {
      session.subscribe(topic, 1, this::arrived);
    }
    repeat(() -> {
      try {
        if (!session.isConnected()) {
          session.connect(options(nodes, false));
        }
      } catch (MqttException nobodyLeads) {
        load.pause(200);
      }
    });
  }

  private synchronized void arrived(String topic, MqttMessage message) {
    arrived.add(new Got(topic, 0, 0, 0, new String(message.getPayload(), UTF_8)).number());
  }

  private void keepSending(String topic, Sender sender) {
    repeat(() -> {
      SentBatch batch = load.promises().sends(topic, null);
      int number = batch.numbers().getFirst();
      if (isConfirmed(sender, number + " x")) {
        var answer = new Confirmation(0, Confirmation.UNKNOWN_OFFSET, 1, Durability.REPLICATED);
        load.promises().confirmed(batch, answer);
        synchronized (this) {
          requireNonNull(confirmed.get(topic)).add(number);
        }
      } else {
        load.promises().refused(batch, ErrorCode.DISCONNECTED);
        load.pause(200);
      }
    });
  }

  private static boolean isConfirmed(Sender sender, String payload) {
    try {
      return sender.send(payload);
    } catch (IOException | InterruptedException | MqttException unknown) {
      return false;
    }
  }

  private void repeat(Runnable step) {
    var _ =
        load.start(() -> {
          while (true) {
            load.asPublisher(step);
            load.pause(50);
          }
        });
  }

  /**
   * Returns a test for whether the session has received all messages that are confirmed now. The
   * test throws if they came out of order.
   */
  synchronized BooleanSupplier hasArrived() {
    List<List<Integer>> owed = confirmed.values().stream().map(List::copyOf).toList();
    return () -> owed.stream().allMatch(this::hasArrived);
  }

  private synchronized boolean hasArrived(List<Integer> owed) {
    if (owed.isEmpty()) {
      throw new AssertionError("a protocol was never served: " + summary());
    }
    List<Integer> came = arrived.stream().filter(Set.copyOf(owed)::contains).toList();
    for (int i = 0; i < came.size(); i++) {
      if (!came.get(i).equals(owed.get(i))) {
        throw new AssertionError(
            "the MQTT session got message %d before %d".formatted(came.get(i), owed.get(i)));
      }
    }
    return came.size() == owed.size();
  }

  synchronized String summary() {
    return confirmed.entrySet().stream()
        .map(topic -> "%,d confirmed in %s".formatted(topic.getValue().size(), topic.getKey()))
        .collect(joining(", "));
  }
}
