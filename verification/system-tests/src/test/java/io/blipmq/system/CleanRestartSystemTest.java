package io.blipmq.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.testkit.daemon.Ports;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.paho.mqttv5.client.IMqttToken;
import org.eclipse.paho.mqttv5.client.MqttAsyncClient;
import org.eclipse.paho.mqttv5.client.MqttClientException;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.common.MqttException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.args.ListDirection;

/**
 * Five libraries publish through a clean stop and start. They may lose their connection, but see no
 * other error. The same programs run against Valkey and mosquitto, which shows that this is the
 * norm.
 */
@Tag("slow")
final class CleanRestartSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final String HOST = "127.0.0.1";
  private static final List<String> REDIS_CLIENTS = List.of("socket.io", "redis-py", "lettuce");

  @TempDir Path folder;

  /** For each library, its confirmed numbers and its errors. Its name is also its topic. */
  private final Map<String, Callable<List<String>>> outputs = new TreeMap<>();

  private final List<AutoCloseable> opened = new ArrayList<>();

  private interface Publisher {
    /** Returns true once the value is confirmed, or false if the connection is lost. */
    boolean publish(String value) throws MqttException;
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : opened.reversed()) {
      each.close();
    }
  }

  @Test
  void noClientSeesAnErrorOrLosesAMessageWhileAJobIsUnsettled() throws Exception {
    int port = Ports.reserve();
    Daemon first = startBroker(port);
    Jedis worker = open(new Jedis(HOST, port, (int) LONG.toMillis()));
    worker.rpush("jobs", "one");
    assertThat(worker.blmove("jobs", "running", ListDirection.LEFT, ListDirection.RIGHT, 0))
        .isEqualTo("one");
    startClients(port, port);
    awaitProgress(outputs.keySet());

    first.process().destroy();
    await().atMost(LONG).until(() -> first.output().contains("reason=shutdown"));
    awaitProgress(REDIS_CLIENTS);
    assertThat(worker.rpush("results", "done")).isEqualTo(1);
    assertThat(worker.lrem("running", 1, "one")).isEqualTo(1);
    assertThat(first.exitCode()).isZero();
    assertThat(first.output()).contains("event=stopped settled=true");
    var _ = startBroker(port);
    awaitProgress(outputs.keySet());

    Jedis reader = open(new Jedis(HOST, port, (int) LONG.toMillis()));
    assertThat(reader.llen("jobs")).isZero();
    assertThat(reader.lrange("results", 0, -1)).containsExactly("done");
    for (String name : outputs.keySet()) {
      Set<String> missing = new TreeSet<>(confirmed(name));
      stored(reader, name).forEach(missing::remove);
      assertThat(missing).as("the lost messages of " + name).isEmpty();
    }
  }

  @Test
  void valkeyAndMosquittoGiveNoErrorEither() throws Exception {
    int redis = Ports.reserve();
    int mqtt = Ports.reserve();
    List<Running> first = startReferees(redis, mqtt);
    startClients(redis, mqtt);
    awaitProgress(outputs.keySet());

    first.forEach(Running::end);
    var _ = startReferees(redis, mqtt);

    awaitProgress(outputs.keySet());
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.add(resource);
    return resource;
  }

  private Daemon startBroker(int port) {
    return open(Daemon.in(folder))
        .with("PORT", "" + port)
        .with("BLIPMQ_SERVER_SHUTDOWN_TIMEOUT_MS", "" + LONG.toMillis())
        .with("BLIPMQ_MQTT_MAX_TOPIC_ALIASES", "0")
        .with("BLIPMQ_REDIS_EXACT", "false")
        .start();
  }

  private List<Running> startReferees(int redis, int mqtt) throws IOException {
    return List.of(
        open(Valkey.start(folder, redis)).process(),
        open(Mosquitto.start(folder, "max_topic_alias 0\n", () -> mqtt)).process());
  }

  private static List<String> stored(Jedis reader, String key) {
    return reader.type(key).equals("list")
        ? reader.lrange(key, 0, -1)
        : reader.xrange(key, "-", "+").stream()
            .map(entry -> entry.getFields().get("payload"))
            .toList();
  }

  /** Returns a client's confirmed values, and fails if it has seen an error. */
  private List<String> confirmed(String name) throws Exception {
    List<String> lines = List.copyOf(outputs.get(name).call());
    assertThat(lines.stream().filter(line -> !line.matches("\\d+")))
        .as("errors of " + name)
        .isEmpty();
    return lines;
  }

  private void awaitProgress(Collection<String> names) throws Exception {
    for (String name : names) {
      int wanted = confirmed(name).size() + 10;
      await(name).atMost(LONG).until(() -> confirmed(name).size() >= wanted);
    }
  }

  private void startClients(int redis, int mqtt) throws IOException, MqttException {
    Path scripts = Path.of("../third-party-clients").toAbsolutePath();
    assumeTrue(
        Files.exists(scripts.resolve("node_modules"))
            && Programs.runs("redis-py-python", "--version"),
        "clients are missing: run verification/scripts/clients.sh");
    String node = scripts.resolve("restart-clients.js").toString();
    startProgram("socket.io", "node", node, "" + redis, "socket.io");
    startProgram("mqtt.js", "node", node, "" + mqtt, "mqtt.js");
    startProgram(
        "redis-py", "redis-py-python", scripts.resolve("restart_client.py").toString(), "" + redis);
    startLettuce(redis);
    startPaho(mqtt);
  }

  private void startProgram(String name, String... command) throws IOException {
    outputs.put(name, open(Running.of(folder, command))::lines);
  }

  private void startLettuce(int port) {
    var commands = open(RedisClient.create(RedisURI.create(HOST, port))).connect().sync();
    startPublishing(
        "lettuce",
        value -> {
          try {
            return commands.lpush("lettuce", value) > 0;
          } catch (RedisException e) {
            if (e.getCause() instanceof IOException) {
              return false;
            }
            throw e;
          }
        });
  }

  private void startPaho(int port) throws MqttException {
    var options = new MqttConnectionOptions();
    options.setCleanStart(false);
    options.setSessionExpiryInterval(3_600L);
    options.setAutomaticReconnect(true);
    options.setMaxReconnectDelay(1_000);
    var client = new MqttAsyncClient("tcp://" + HOST + ":" + port, "paho", null);
    client.connect(options).waitForCompletion();
    opened.add(() -> {
      options.setAutomaticReconnect(false);
      client.disconnectForcibly(0, 0, false);
      client.close(true);
    });
    startPublishing(
        "paho",
        value -> {
          try {
            IMqttToken token = client.publish("paho", value.getBytes(UTF_8), 1, false);
            // Paho may never complete the token of a message whose connection was lost.
            token.waitForCompletion(3_000);
            int code = Arrays.stream(token.getReasonCodes()).max().orElse(0);
            if (code >= 0x80) {
              throw new MqttException(code);
            }
            return true;
          } catch (MqttException e) {
            return switch (e.getReasonCode()) {
              case MqttClientException.REASON_CODE_CLIENT_NOT_CONNECTED,
                  MqttClientException.REASON_CODE_CONNECTION_LOST,
                  MqttClientException.REASON_CODE_CLIENT_DISCONNECTING,
                  MqttClientException.REASON_CODE_SERVER_DISCONNECTED,
                  MqttClientException.REASON_CODE_CLIENT_TIMEOUT ->
                  false;
              default -> throw e;
            };
          }
        });
  }

  private void startPublishing(String name, Publisher publisher) {
    List<String> lines = Collections.synchronizedList(new ArrayList<>());
    outputs.put(name, () -> lines);
    var next = new AtomicInteger();
    var timer = Executors.newSingleThreadScheduledExecutor();
    opened.add(timer::shutdownNow);
    Runnable once =
        () -> {
          String value = Integer.toString(next.getAndIncrement());
          try {
            if (publisher.publish(value)) {
              lines.add(value);
            }
          } catch (MqttException | RuntimeException e) {
            lines.add(e.toString());
          }
        };
    var _ = timer.scheduleWithFixedDelay(once, 0, 2, TimeUnit.MILLISECONDS);
  }
}
