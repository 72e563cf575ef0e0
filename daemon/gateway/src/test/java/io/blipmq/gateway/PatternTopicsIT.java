package io.blipmq.gateway;

import static io.blipmq.gateway.Lines.delivered;
import static io.blipmq.gateway.Lines.sendAll;
import static io.blipmq.gateway.Lines.sendOne;
import static io.blipmq.gateway.Lines.subscribe;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Routing;
import io.blipmq.api.TopicOptions;
import io.blipmq.gateway.MqttPeer.Received;
import io.blipmq.gateway.connection.auth.Permissions;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Each protocol shows the names of a pattern topic as topics. */
final class PatternTopicsIT {
  private static final String ALL = "/api/v1/topics/ev%2F%23";

  @AutoClose private final RunningGateway server = RunningGateway.withLog(new KeptLog());
  @AutoClose private final HttpPeer http = new HttpPeer(server.port());

  private void declare(String pattern) {
    server.broker().admin().create(pattern, TopicOptions.defaults());
  }

  private MqttPeer mqtt(String id) {
    return MqttPeer.three(server.port(), id, false);
  }

  private static void retain(MqttPeer peer, String name, String value) {
    peer.publish(3, name, 1, "", value).expect(0x40, "0001");
  }

  private static Received live(String name, String payload) {
    return new Received(name, payload, false);
  }

  private void post(String name, String payload) {
    http.post("/api/v1/topics/ev%2F" + name + "/messages", payload).expect(200);
  }

  @Test
  void mqttSessionsGetOnlyTheirNamesInOrder() {
    declare("ev/#");
    mqtt("away").subscribe("ev/1", "01").subscribe("ev/+/alarm", "01").disconnect();
    try (MqttPeer source = mqtt("source");
        MqttPeer worker = mqtt("worker").subscribe("$share/g/ev/+/alarm", "01")) {
      source.publish("ev/2/alarm", "a").publish("ev/2", "other").publish("ev/1", "b");

      assertThat(worker.receive()).isEqualTo(live("ev/2/alarm", "a"));
      worker.nothing();
      try (MqttPeer back = mqtt("away")) {
        assertThat(List.of(back.receive(), back.receive()))
            .containsExactly(live("ev/2/alarm", "a"), live("ev/1", "b"));
        back.nothing();
      }
    }
    assertThat(server.broker().topicNames()).containsExactly("ev/#");
  }

  @Test
  void eachNameHasARetainedValueThatComesBeforeNewMessages() {
    declare("ev/#");
    try (MqttPeer source = mqtt("source");
        MqttPeer viewer = mqtt("viewer")) {
      retain(source, "ev/1", "old");
      retain(source, "ev/1", "one");
      retain(source, "ev/2", "two");
      retain(source, "ev/3", "cleared");
      retain(source, "ev/3", "");
      viewer.subscribe("ev/+", "01");
      retain(source, "ev/1", "new");

      assertThat(List.of(viewer.receive(), viewer.receive(), viewer.receive()))
          .containsExactly(
              new Received("ev/1", "one", true),
              new Received("ev/2", "two", true),
              live("ev/1", "new"));
      viewer.nothing();
    }
  }

  @Test
  void aWillAndAMessageAtQos2KeepTheirNames() {
    declare("ev/#");
    try (MqttPeer viewer = mqtt("viewer").subscribe("ev/#", "02")) {
      try (MqttPeer source = MqttPeer.bridge(server.port(), 0x84, "key", "ev/gone")) {
        source.publish(4, "ev/1", 7, "", "once").expect(0x50, "0007");
        source.publish(12, "ev/1", 7, "", "once").expect(0x50, "0007");
        source.send("62", "0007").expect(0x70, "0007");
        viewer.message(0x34, "ev/1", 1, "once").send("50", "0001").expect(0x62, "0001");
        viewer.send("70", "0001").nothing();
      }
      assertThat(viewer.receive()).isEqualTo(live("ev/gone", "0"));
    }
  }

  @Test
  void twoTenantsInOnePatternNeverSeeEachOther() {
    KeyRing keys = new KeyRing();
    for (String tenant : List.of("a", "b")) {
      List<String> own = List.of("ev/" + tenant + "/#");
      keys.with(tenant, Permissions.of(own, own, false).asAccessList(List.of("ev/a/secret")));
    }
    try (RunningGateway shared = RunningGateway.withLog(new KeptLog(), keys)) {
      shared.broker().admin().create("ev/#", TopicOptions.defaults());
      try (MqttPeer all = MqttPeer.keyed(shared.port(), 4, "all", "all", true);
          MqttPeer a = MqttPeer.keyed(shared.port(), 4, "a", "a", false);
          MqttPeer b = MqttPeer.keyed(shared.port(), 4, "b", "b", true)) {
        retain(all, "ev/b/state", "b0");
        retain(all, "ev/a/secret", "denied");
        a.subscribe("#", "01").nothing();
        assertThat(b.subscribe("ev/#", "01").receive().payload()).isEqualTo("b0");
        all.publish("ev/b/1", "b1").publish("ev/a/secret", "denied").publish("ev/a/1", "a1");

        assertThat(a.receive()).isEqualTo(live("ev/a/1", "a1"));
        assertThat(b.receive()).isEqualTo(live("ev/b/1", "b1"));
        a.nothing();
        b.nothing();
      }
    }
  }

  @Test
  void httpManagesThePatternAndPublishesToItsNames() {
    http.send("PUT", ALL, "{\"retention\":{\"messages\":10}}").expect(200);
    http.send("PUT", "/api/v1/topics/site%2F+%2Ftemp", "").expect(200);
    http.send("PATCH", ALL, "{\"retention\":{\"messages\":20}}").expect(200);
    post("1", "a");
    http.post(
            "/api/v1/messages",
            "{\"topic\":\"ev/2\",\"payload\":\"b\"}\n{\"topic\":\"ev/1\",\"payload\":\"c\"}\n",
            "Content-Type",
            "application/x-ndjson")
        .expect(200);

    var own = http.post("/api/v1/topics/ev%2F1/receive?group=g&max=9", "");
    assertThat(own.payloads()).containsExactly("a", "c");
    http.settle("/api/v1/topics/ev%2F1/ack", own.receipts(), "").expect(200);
    await().until(() -> server.broker().lag() == 0);
    assertThat(http.post(ALL + "/receive?group=g&max=9", "").json().findValuesAsString("topic"))
        .containsExactly("ev/1", "ev/2", "ev/1");
    assertThat(found("")).containsExactly("ev/#", "site/+/temp");
    assertThat(found("ev%2F1")).containsExactly("ev/#");
    assertThat(found("site%2F7%2F%23")).containsExactly("site/+/temp");
    assertThat(found("%2F")).hasSize(2);
    http.post(ALL + "/messages", "x").expect(400);
    assertThat(http.post("/api/v1/topics/ev%2F1/purge", "").expect(404).body()).contains("ev/#");
    assertThat(http.post(ALL + "/purge", "").json().get("messages").asInt()).isEqualTo(3);
    http.send("DELETE", ALL, "").expect(204);
  }

  private List<String> found(String search) {
    return http.get("/api/v1/topics?search=" + search)
        .json()
        .get("topics")
        .valueStream()
        .map(topic -> topic.get("topic").asString())
        .toList();
  }

  @Test
  void jsonLinesKeepsACacheAndSingleRecipientsForEachName() {
    declare("ev/#");
    try (Lines source = Lines.connect(server.port());
        Lines one = Lines.connect(server.port());
        Lines two = Lines.connect(server.port())) {
      source.done(sendOne("ev/1", "first")).done(sendAll("ev/2", "b"));
      for (int i = 0; i < 300; i++) {
        source.done(sendAll("ev/3", "noise"));
      }
      source.done(sendOne("ev/4", "last"));

      two.done(subscribe("ev/4")).expect(delivered(sendOne("ev/4", "last"), 302));
      one.done(subscribe("ev/1")).expect(delivered(sendOne("ev/1", "first"), 0));
      two.done(subscribe("ev/2")).expect(delivered(sendAll("ev/2", "b"), 1));
      source.done(sendOne("ev/1", "live"));
      one.expect(delivered(sendOne("ev/1", "live"), 303));
      two.expectSilence();
    }
  }

  @Test
  void aJsonLinesSubscriberMissesNothingWhenItsNameMoves() {
    try (Lines source = Lines.connect(server.port());
        Lines reader = Lines.connect(server.port())) {
      source.done(sendAll("ev/1", "old"));
      reader.done(subscribe("ev/1")).expect(delivered(sendAll("ev/1", "old"), 0)).expectSilence();
      declare("ev/#");

      source.done(sendOne("ev/1", "new")).done(sendAll("ev/1", "next"));

      assertThat(server.broker().topicNames()).containsExactly("ev/#");
      reader.expect(delivered(sendOne("ev/1", "new"), 1_000_000_000));
    }
  }

  @Test
  void aJsonLinesSubscriberGetsItsMessagesFromAnyPartition() {
    server.broker().admin().create("ev/#", TopicOptions.defaults().withPartitions(2));
    try (Lines source = Lines.connect(server.port());
        Lines reader = Lines.connect(server.port())) {
      source.done(sendAll(nameIn(0), "other"));
      reader.done(subscribe(nameIn(1)));
      source.done(sendOne(nameIn(1), "mine")).done(sendAll(nameIn(1), "next"));

      assertThat(reader.read()).contains("mine");
    }
  }

  private static String nameIn(int partition) {
    return IntStream.range(0, 100)
        .mapToObj(i -> "ev/" + i)
        .filter(name -> Routing.partitionOf(name, 2) == partition)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aFlatBuffersSubscriberGetsOnlyItsName() {
    declare("ev/#");
    try (Buffers peer = Buffers.connect(server.port())) {
      peer.subscribe("ev/1").publish("ev/2", "other").publish("ev/1", "own");

      assertThat(peer.readMessage().payload()).isEqualTo("own");
    }
  }

  @Test
  void redisRefusesKeysInsideAPatternButKeepsItsChannels() {
    post("old", "unread");
    declare("#");
    post("1", "a");
    try (RedisPeer redis = new RedisPeer(server.port());
        RedisPeer listener = new RedisPeer(server.port())) {
      for (String command :
          List.of(
              "LPUSH ev/1 x",
              "LPUSH ev/old x",
              "RPOP ev/1",
              "BRPOP ev/1 0",
              "LLEN ev/1",
              "XADD ev/1 * f v",
              "XRANGE ev/1 - +",
              "XREAD BLOCK 0 STREAMS ev/1 $",
              "XGROUP CREATE ev/1 g $ MKSTREAM",
              "DEL ev/1")) {
        assertThat(redis.call(command)).as(command).contains("ERR", "in the pattern topic #");
      }
      assertThat(redis.call("KEYS *")).doesNotContain("#", "ev/");
      assertThat(redis.call("SCAN 0")).doesNotContain("#", "ev/", "ERR");
      assertThat(listener.call("SUBSCRIBE ev/1")).contains("subscribe");
      assertThat(redis.call("PUBLISH ev/1 hello")).endsWith("1");
      assertThat(listener.next()).contains("ev/1", "hello");
    }
    assertThat(server.broker().topic("ev/1").messagesEver()).isOne();
  }

  @Test
  void aPatternIsRefusedOverRedisKeys() {
    try (RedisPeer redis = new RedisPeer(server.port())) {
      redis.call("LPUSH lists/1 x");
      redis.call("XADD streams/1 * f v");

      assertThatThrownBy(() -> declare("lists/#")).hasMessageContaining("Redis key lists/1");
      assertThatThrownBy(() -> declare("streams/+")).hasMessageContaining("Redis key streams/1");
      redis.call("DEL lists/1 streams/1");
      declare("+/1");
    }
  }
}
