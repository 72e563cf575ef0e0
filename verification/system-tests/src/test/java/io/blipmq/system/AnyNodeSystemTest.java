package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unchanged clients with one address go on while the lead moves and leaders are killed. */
@Tag("slow")
@Timeout(600)
final class AnyNodeSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final boolean FULL = Boolean.getBoolean("blipmq.campaign");
  private static final String PAHO =
      """
      import sys, paho.mqtt.client as mqtt
      c = mqtt.Client("paho", clean_session=False)
      c.on_connect = lambda *_: c.subscribe("t", 1)
      c.on_message = lambda _c, _u, m: print(m.payload.decode(), flush=True)
      c.connect("127.0.0.1", int(sys.argv[1]))
      c.loop_forever()
      """;
  private static final String MQTT_JS =
      """
      const c = require(process.argv[1]).connect('mqtt://127.0.0.1:' + process.argv[2], { clientId: 'js', clean: false });
      c.on('connect', () => c.subscribe('t', { qos: 1 }));
      c.on('message', (topic, payload) => console.log(String(payload)));
      """;

  @TempDir Path folder;

  private final Map<String, Process> programs = new TreeMap<>();
  private final List<String> confirmed = new ArrayList<>();
  private int sent;

  @ParameterizedTest(name = "behind HAProxy: {0}")
  @ValueSource(booleans = {false, true})
  void clientsGoOn(boolean balanced) throws Exception {
    try (RunningCluster cluster = new RunningCluster(folder, 3).start();
        Browser browser = Browser.open(folder)) {
      String own = cluster.follower();
      int port = balanced ? haproxy(cluster) : cluster.node(own).port();
      subscribe(port, browser);
      roundTrip(port, browser);
      // What came before the subscriptions is owed to nobody.
      confirmed.clear();
      List<Long> millis = new ArrayList<>();
      for (int i = 0; i < (FULL ? 5 : 1); i++) {
        long before = System.nanoTime();
        cluster.moveLeader();
        millis.add((roundTrip(port, browser) - before) / 1_000_000);
      }
      report("moves", balanced, millis);
      for (int i = 0; i < (FULL ? 20 : 1); i++) {
        while (!balanced && cluster.leader().equals(own)) {
          cluster.moveLeader();
          roundTrip(port, browser);
        }
        String killed = cluster.leader();
        long before = System.nanoTime();
        cluster.node(killed).kill();
        millis.add((roundTrip(port, browser) - before) / 1_000_000);
        cluster.node(killed).start();
        cluster.awaitReady(killed);
      }
      report("kills", balanced, millis);
      await()
          .atMost(LONG)
          .untilAsserted(() -> {
            for (String received : received(browser)) {
              assertThat(received).contains(confirmed);
            }
          });
    } finally {
      programs.values().forEach(each -> each.destroyForcibly().onExit().join());
    }
  }

  private void subscribe(int port, Browser browser) throws Exception {
    String at = String.valueOf(port);
    Path library = Path.of("../../verification/third-party-clients/node_modules/mqtt").toRealPath();
    run(
        "mosquitto",
        "mosquitto_sub",
        "-h",
        "127.0.0.1",
        "-p",
        at,
        "-t",
        "t",
        "-q",
        "1",
        "-c",
        "-i",
        "m");
    run("paho", "/usr/bin/python3", "-c", PAHO, at);
    run("js", "node", "-e", MQTT_JS, library.toString(), at);
    browser.go("http://127.0.0.1:" + port + "/api/v1/openapi.json");
    browser.run(
        "window.got = ''; new EventSource('/api/v1/topics/t/messages').onmessage = e => got +="
            + " e.data; ''");
  }

  /** Publishes with curl until every subscriber has a new message; returns when that was. */
  private long roundTrip(int port, Browser browser) {
    int from = confirmed.size();
    String url = "http://127.0.0.1:" + port + "/api/v1/topics/t/messages";
    await()
        .atMost(LONG)
        .pollInterval(Duration.ofMillis(50))
        .until(() -> {
          String text = "m" + sent++ + ".";
          if (Programs.runs("curl", "-fsS", "-m", "10", "-d", text, url)) {
            confirmed.add(text);
          }
          programs.forEach((name, each) -> assertThat(each.isAlive()).as("%s runs", name).isTrue());
          List<String> fresh = confirmed.subList(from, confirmed.size());
          return received(browser).stream().allMatch(got -> fresh.stream().anyMatch(got::contains));
        });
    return System.nanoTime();
  }

  private List<String> received(Browser browser) throws Exception {
    List<String> all = new ArrayList<>(List.of(browser.run("got")));
    for (String name : List.of("mosquitto", "paho", "js")) {
      all.add(Files.readString(folder.resolve(name + ".txt")));
    }
    return all;
  }

  private int haproxy(RunningCluster cluster) throws IOException {
    int port = Ports.reserve();
    StringBuilder config =
        new StringBuilder("listen blipmq\n mode tcp\n bind 127.0.0.1:" + port + "\n");
    config.append(" timeout connect 1s\n timeout client 1h\n timeout server 1h\n");
    config.append(" retries 3\n option redispatch 1\n");
    for (String name : cluster.names()) {
      config.append(" server %s 127.0.0.1:%d check\n".formatted(name, cluster.node(name).port()));
    }
    Path file = Files.writeString(folder.resolve("haproxy.cfg"), config);
    run("haproxy", "/usr/sbin/haproxy", "-db", "-f", file.toString());
    String url = "http://127.0.0.1:" + port + "/api/v1/stats";
    await().atMost(LONG).until(() -> Programs.runs("curl", "-fsS", url));
    return port;
  }

  private void run(String name, String... command) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    programs.put(name, builder.redirectOutput(folder.resolve(name + ".txt").toFile()).start());
  }

  private static void report(String what, boolean balanced, List<Long> millis) {
    millis.sort(null);
    System.out.printf(
        "%s, HAProxy %s: all clients are back after %d ms at the median, of %s%n",
        what, balanced, millis.get(millis.size() / 2), millis);
    millis.clear();
  }
}
