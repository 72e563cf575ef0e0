package io.blipmq.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.SubscribeOptions;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** A change of users or rules ends the logins that lose something, and disturbs nobody else. */
final class LoginChangesSystemTest {
  private static final Duration LONG = Duration.ofSeconds(50);
  private static final String ACL = "pattern write state/%u\npattern read commands/%c\n";
  private static final String WIDER = ACL + "pattern read news/%u\n";

  @TempDir Path folder;

  @Test
  void onOneBroker() throws Exception {
    run(false);
  }

  @Test
  @Tag("slow")
  @Timeout(300) // each wait has a limit of its own
  void throughAFollower() throws Exception {
    run(true);
  }

  private void run(boolean clustered) throws Exception {
    try (LoginSite site = new LoginSite(folder, clustered, true);
        BlipMQ backend = site.client(LoginSite.ROOT)) {
      reloads(site, backend);
      aDelayedWillEndsWithItsKey(site, backend);
      aMistakeGrantsNothing(site);
      fromPasswordToCertificate(site);
      if (clustered) {
        aWillOutlivesAFailover(site, backend);
      }
    }
  }

  private static void aWillOutlivesAFailover(LoginSite site, BlipMQ backend) throws Exception {
    site.reload(ACL, "valve");
    withWill(site, "valve");
    try (Consumer state = backend.topic("state/valve").subscribe("monitor")) {
      // This follows the will in the log, so a majority has both.
      backend.topic("other").publish("stored");

      site.failOverToAnotherHash("valve");

      assertThat(state.receive(LONG).orElseThrow().text()).isEqualTo("valve is offline");
    }
  }

  private static Mqtt5BlockingClient withWill(LoginSite site, String user) {
    Mqtt5BlockingClient device = site.device(user, user, "secret").buildBlocking();
    device
        .connectWith()
        .willPublish()
        .topic("state/" + user)
        .qos(MqttQos.AT_LEAST_ONCE)
        .payload((user + " is offline").getBytes(UTF_8))
        .applyWillPublish()
        .send();
    return device;
  }

  private static void reloads(LoginSite site, BlipMQ backend) throws Exception {
    site.reload(ACL + "user loses\ntopic read extra\n", "stays", "loses", "removed");
    Mqtt5BlockingClient stays = withWill(site, "stays");
    Mqtt5BlockingClient loses = withWill(site, "loses");
    Mqtt5BlockingClient removed = withWill(site, "removed");
    try (Consumer states = backend.subscribe("state/#", SubscribeOptions.unnamed());
        var received = stays.publishes(MqttGlobalPublishFilter.ALL)) {
      stays.subscribeWith().topicFilter("#").send();

      site.reload(WIDER + "user stays\ntopic deny never/granted\n", "stays", "loses");

      await().until(() -> !loses.getState().isConnected() && !removed.getState().isConnected());
      site.awaitGone("loses");
      site.awaitGone("removed");
      stays
          .publishWith()
          .topic("state/stays")
          .qos(MqttQos.AT_LEAST_ONCE)
          .payload("online".getBytes(UTF_8))
          .send();
      assertThat(states.receive(LONG).orElseThrow().text()).as("no will").isEqualTo("online");
      backend.topic("news/stays").publish("granted in place");
      assertThat(received.receive().getPayloadAsBytes())
          .asString(UTF_8)
          .isEqualTo("granted in place");
      backend.topic("commands/stays").publish("as before");
      assertThat(received.receive().getPayloadAsBytes()).asString(UTF_8).isEqualTo("as before");

      // It loses what it gained while it was connected.
      site.reload(ACL, "stays");
      await().until(() -> !stays.getState().isConnected());
    }
  }

  private static void aDelayedWillEndsWithItsKey(LoginSite site, BlipMQ backend) throws Exception {
    String draft = "{\"name\":\"lamp\",\"publish\":[\"lamp\"]}";
    String added = site.api(LoginSite.ROOT, "POST", "keys", draft).body();
    String key = JsonMapper.shared().readTree(added).get("key").asString();
    Mqtt5BlockingClient thief = site.device("lamp", "", key).buildBlocking();
    thief
        .connectWith()
        .noSessionExpiry()
        .willPublish()
        .topic("lamp")
        .delayInterval(3_600)
        .payload("by the thief".getBytes(UTF_8))
        .applyWillPublish()
        .send();
    thief
        .disconnectWith()
        .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
        .send();
    await()
        .until(() ->
            site.api(LoginSite.ROOT, "GET", "sessions", "").body().contains("\"connected\":false"));
    try (Consumer lamp = backend.subscribe("lamp", SubscribeOptions.unnamed())) {
      assertThat(site.api(LoginSite.ROOT, "DELETE", "keys/lamp", "").statusCode()).isEqualTo(204);
      assertThat(site.api(LoginSite.ROOT, "POST", "keys", draft).statusCode()).isEqualTo(200);

      // The end of a session ends the delay of its will.
      assertThat(site.api(LoginSite.ROOT, "DELETE", "sessions/lamp", "").statusCode())
          .isEqualTo(204);

      backend.topic("lamp").publish("after");
      assertThat(lamp.receive(LONG).orElseThrow().text()).isEqualTo("after");
    }
  }

  private static void aMistakeGrantsNothing(LoginSite site) throws Exception {
    site.reload(ACL, "kept", "dismissed");
    Mqtt5BlockingClient kept = withWill(site, "kept");
    Mqtt5BlockingClient dismissed = withWill(site, "dismissed");

    site.reload(ACL + "user admin\npattern readwrite #\n", "kept", "admin");

    await().until(() -> !dismissed.getState().isConnected());
    assertThatThrownBy(() -> kept.publishWith().topic("any").qos(MqttQos.AT_LEAST_ONCE).send())
        .isInstanceOf(Mqtt5PubAckException.class);
    assertThat(site.health()).contains("degraded", "ACL file is invalid");
    assertThat(site.api(LoginSite.ROOT, "GET", "explain", "").body())
        .contains("users-not-reloaded", "acl:4");
    site.reload(ACL, "kept");
    assertThat(site.health()).doesNotContain("ACL file");
    kept.disconnect();
  }

  private static void fromPasswordToCertificate(LoginSite site) throws Exception {
    site.reload(ACL, "d1");
    site.files.device("d1");
    site.files.device("d2");
    Mqtt5BlockingClient before = site.device("pump", "d1", "secret").buildBlocking();
    before.connectWith().cleanStart(false).noSessionExpiry().send();
    before.disconnect();

    try (TlsPeer other = TlsPeer.to(site.certificatePort(), site.files.client("d2"));
        TlsPeer same = TlsPeer.to(site.certificatePort(), site.files.client("d1"))) {
      assertThat(other.connect("pump")).isFalse();
      assertThat(same.connect("pump")).isTrue();
    }
  }
}
