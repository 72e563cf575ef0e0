package io.blipmq.gateway;

import static io.blipmq.gateway.PresenceReader.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.gateway.connection.auth.Permissions;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A reader of the presence topic knows exactly who is connected. */
final class PresenceIT {
  private static final String[] ALL = {"Authorization", "Bearer all"};
  private static final Duration STEP = Duration.ofMillis(500);

  private final KeyRing keys =
      new KeyRing()
          .with("acme", List.of("#"), List.of("#"))
          .with("listed", Permissions.MESSAGES)
          .withManager("boss", List.of("#"), List.of("#"));

  private RunningGateway start() {
    return RunningGateway.with(keys, config -> config);
  }

  private static PresenceReader reader(RunningGateway server, String query)
      throws IOException, InterruptedException {
    return new PresenceReader(server.port(), query, () -> server.advance(STEP));
  }

  private static MqttPeer device(RunningGateway server, String id) {
    return MqttPeer.keyed(server.port(), 5, "acme", id, true);
  }

  @Test
  void everyProtocolIsReportedAlsoThroughAFollower() throws Exception {
    try (RunningNode leader = new RunningNode("n1").lead();
        RunningNode follower = new RunningNode("n2").follow(leader);
        PresenceReader reader = new PresenceReader(follower.port(), "", () -> {})) {
      reader.endsWith("reset started", "synced");
      for (int port : List.of(leader.port(), follower.port())) {
        for (Dialect dialect : Dialect.values()) {
          // A follower redirects a native client to the leader.
          if (dialect != Dialect.HTTP && (dialect != Dialect.NATIVE || port == leader.port())) {
            int before = reader.events().size();
            String peer;
            try (Socket socket = dialect.connect(port)) {
              peer = "127.0.0.1:" + socket.getLocalPort();
              socket.getOutputStream().write(Dialect.join(dialect.hello(), dialect.subscribe("t")));
              reader.eventually(() -> assertThat(reader.events()).hasSize(before + 1));
            }
            reader.eventually(() -> assertThat(reader.events()).hasSize(before + 2));
            assertThat(reader.events().subList(before, before + 2))
                .as("%s", dialect)
                .map(one -> one.get("event").asString() + " " + one.get("peer").asString())
                .containsExactly("connected " + peer, "disconnected " + peer);
          }
        }
        try (RedisPeer redis = new RedisPeer(port)) {
          redis.call("PING");
          redis.call("CLIENT SETNAME till");
          redis.call("QUIT");
        }
        reader.endsWith(
            "connected", "disconnected changed", "connected till", "disconnected till closed");
      }
    }
  }

  @Test
  void aLateReaderGetsTheConnectedClientsFirst() throws Exception {
    try (RunningGateway server = start();
        MqttPeer _ = device(server, "a");
        PresenceReader first = reader(server, "")) {
      first.endsWith("reset started", "present a", "synced");
      JsonNode present = first.events().get(1);
      assertThat(present.propertyNames())
          .containsExactly(
              "event", "at", "connection", "protocol", "client", "principal", "peer", "since");
      assertThat(present.get("principal").asString()).isEqualTo("acme");
      assertThat(present.get("protocol").asString()).isEqualTo("mqtt");
      try (MqttPeer _ = device(server, "b")) {
        first.endsWith("connected b");
        try (PresenceReader late = reader(server, "")) {
          late.endsWith("reset new-reader", "present a", "present b", "synced");
        }
      }
    }
  }

  @Test
  void aTakeoverEndsTheOldConnectionFirstAndARefusedClientIsNotReported() throws Exception {
    try (RunningGateway server = start();
        PresenceReader reader = reader(server, "")) {
      reader.endsWith("synced");
      try (MqttPeer _ = MqttPeer.keyed(server.port(), 5, "acme", "a", false);
          MqttPeer thief = MqttPeer.asking(server.port(), 5, "listed", "a", false);
          MqttPeer stranger = MqttPeer.asking(server.port(), 5, "wrong", "x", true)) {
        assertThat(thief.next().body()).startsWith("0087");
        assertThat(stranger.next().body()).startsWith("0086");
        try (MqttPeer _ = MqttPeer.keyed(server.port(), 5, "acme", "a", false)) {
          reader.endsWith("synced", "connected a", "disconnected a taken-over", "connected a");
        }
      }
    }
  }

  @Test
  void aFilterSelectsClientsButNeverHidesAReset() throws Exception {
    try (RunningGateway server = start();
        MqttPeer _ = device(server, "a");
        MqttPeer _ = MqttPeer.keyed(server.port(), 5, "boss", "b", true);
        PresenceReader reader = reader(server, "?filter=header.principal%3D%3D'acme'")) {
      reader.endsWith("reset started", "present a", "synced");
      MqttPeer.keyed(server.port(), 5, "boss", "c", true).disconnect();
      device(server, "d").disconnect();
      reader.endsWith("synced", "connected d", "disconnected d closed");
      try (PresenceReader _ = reader(server, "")) {
        reader.endsWith("reset new-reader", "present a", "synced");
      }
    }
  }

  @Test
  void nothingIsPublishedWithoutAPermittedReader() throws Exception {
    try (RunningGateway server = start();
        HttpPeer http = new HttpPeer(server.port());
        MqttPeer listed = MqttPeer.keyed(server.port(), 5, "listed", "l", true)) {
      http.get(TOPIC + "/messages?wait=0s", "Authorization", "Bearer boss").problem(403, 403);
      listed.subscribe("$SYS/presence", "01");
      device(server, "a").disconnect();
      server.advance(STEP);
      http.get(TOPIC, ALL).expect(404);
    }
  }

  @Test
  void publishingStopsAfterTheLastReaderAndTheNextOneStartsAfresh() throws Exception {
    try (RunningGateway server = start()) {
      try (PresenceReader reader = reader(server, "")) {
        reader.endsWith("synced");
      }
      await().until(() -> server.broker().stats().subscriptions() == 0);
      for (int i = 0; i < 2; i++) {
        device(server, "a").disconnect();
        await().until(() -> server.gateway().stats().connections() == 0);
        server.advance(Duration.ofMinutes(2));
      }
      long published = server.broker().stats().published();
      try (MqttPeer _ = device(server, "b")) {
        server.advance(STEP);
        assertThat(server.broker().stats().published()).isEqualTo(published);
        try (PresenceReader resumed = reader(server, "?from=offset:" + published)) {
          resumed.endsWith("reset new-reader", "present b", "synced");
        }
      }
    }
  }

  @Test
  void eventsThatTheJournalRefusesAreReplacedByASnapshot() throws Exception {
    var full = new AtomicBoolean();
    var refused = new AtomicInteger();
    var log =
        new ScriptedLog() {
          @Override
          void published(AppendListener listener) {
            if (full.get()) {
              listener.failed(new BlipException.StorageFull(FullLog.REASON));
              refused.incrementAndGet();
            } else {
              listener.appended(Durability.SYNCED);
            }
          }
        };
    try (RunningGateway server = RunningGateway.withLog(log, keys);
        PresenceReader reader = reader(server, "")) {
      reader.endsWith("synced");
      full.set(true);
      try (MqttPeer _ = device(server, "a")) {
        reader.eventually(() -> assertThat(refused).hasValueGreaterThan(1));
        full.set(false);
        reader.endsWith("reset events-lost", "present a", "synced");
      }
    }
  }

  @Test
  void aGroupEndsWithExactlyTheConnectedClientsAfterCutLinksAndACrash() {
    var random = new Random(7);
    var log = new KeptLog();
    List<JsonNode> events = new ArrayList<>();
    for (int run = 0; run < 2; run++) {
      Map<String, MqttPeer> devices = new HashMap<>();
      try (RunningGateway server = RunningGateway.withLog(log, keys);
          HttpPeer http = new HttpPeer(server.port())) {
        for (int step = 0; step < 80; step++) {
          if (run == 0 && step == 20) {
            http.send("PUT", TOPIC + "/groups/fleet", "", ALL).expect(204);
          }
          String id = "d" + random.nextInt(30);
          MqttPeer old =
              random.nextInt(3) == 0 ? devices.remove(id) : devices.put(id, device(server, id));
          if (old != null) {
            old.close();
          }
          server.advance(Duration.ofMillis(10));
        }
        await()
            .untilAsserted(() -> {
              server.advance(STEP);
              receive(http, events);
              assertThat(PresenceReader.online(events))
                  .containsExactlyInAnyOrderElementsOf(devices.keySet());
            });
        log = log.copy();
      } finally {
        devices.values().forEach(MqttPeer::close);
      }
    }
    assertThat(events)
        .map(PresenceReader::brief)
        .filteredOn(event -> event.startsWith("reset"))
        .containsExactly("reset started", "reset started");
  }

  private static void receive(HttpPeer http, List<JsonNode> events) {
    HttpPeer.Answer taken = http.post(TOPIC + "/receive?group=fleet&max=1000&wait=0s", "", ALL);
    taken.payloads().forEach(text -> events.add(JsonMapper.shared().readTree(text)));
    if (!taken.receipts().isEmpty()) {
      String body = JsonMapper.shared().writeValueAsString(Map.of("receipts", taken.receipts()));
      http.post(TOPIC + "/ack", body, ALL).expect(200);
    }
  }
}
