package io.blipmq.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two tenants share the topic {@code replies}, and each gets only the replies that it asked for.
 */
final class PrivateRepliesSystemTest {
  private static final Duration LONG = Duration.ofSeconds(50);
  private static final String OWN = "topics/replies/messages?from=earliest&max=100";

  @TempDir Path folder;

  @Test
  void onOneBroker() throws Exception {
    run(false);
  }

  @Test
  @Tag("slow")
  void throughAFollower() throws Exception {
    run(true);
  }

  private void run(boolean clustered) throws Exception {
    try (LoginSite site = new LoginSite(folder, clustered, false);
        BlipMQ backend = site.client(LoginSite.ROOT);
        Consumer quotes = backend.subscribe("quotes/java", "pricing")) {
      var ignored =
          quotes.onMessage(
              asked -> backend.reply(asked, Message.of("prices of " + asked.text())).join());
      javaClients(site, backend);
      devices(site);
      http(site);
    }
  }

  private static void javaClients(LoginSite site, BlipMQ backend) throws Exception {
    try (BlipMQ acme = site.client("acme-key");
        BlipMQ globex = site.client("globex-key");
        Consumer everything = acme.subscribe("replies", SubscribeOptions.unnamed())) {
      assertThat(globex.request("quotes/java", "globex", LONG).text())
          .isEqualTo("prices of globex");
      assertThat(backend.request("quotes/java", "root", LONG).text()).isEqualTo("prices of root");
      assertThat(acme.request("quotes/java", "acme", LONG).text()).isEqualTo("prices of acme");

      assertThat(everything.receive(LONG).orElseThrow().text()).isEqualTo("prices of acme");
      assertThatThrownBy(() -> acme.subscribe("replies", "listeners"))
          .isInstanceOf(BlipException.NotPermitted.class)
          .hasMessageContaining("the replies of other logins");
    }
  }

  /** Both use the same correlation data, and the responder is a device too. */
  private static void devices(LoginSite site) throws Exception {
    Mqtt5BlockingClient responder = site.device("responder", "", LoginSite.ROOT).buildBlocking();
    Mqtt5BlockingClient acme = site.device("acme", "", "acme-key").buildBlocking();
    Mqtt5BlockingClient globex = site.device("globex", "", "globex-key").buildBlocking();
    try (var asked = responder.publishes(MqttGlobalPublishFilter.ALL);
        var answered = acme.publishes(MqttGlobalPublishFilter.ALL)) {
      List.of(responder, acme, globex).forEach(Mqtt5BlockingClient::connect);
      responder.subscribeWith().topicFilter("quotes/mqtt").send();
      acme.subscribeWith().topicFilter("replies").qos(MqttQos.AT_LEAST_ONCE).send();
      for (Mqtt5BlockingClient tenant : List.of(globex, acme)) {
        tenant
            .publishWith()
            .topic("quotes/mqtt")
            .qos(MqttQos.AT_LEAST_ONCE)
            .responseTopic("replies")
            .correlationData(new byte[] {1})
            .payload(
                ("device of " + tenant.getConfig().getClientIdentifier().orElseThrow())
                    .getBytes(UTF_8))
            .send();
        Mqtt5Publish request = asked.receive();
        responder
            .publishWith()
            .topic(request.getResponseTopic().orElseThrow())
            .qos(MqttQos.AT_LEAST_ONCE)
            .correlationData(request.getCorrelationData().orElseThrow())
            .payload(request.getPayloadAsBytes())
            .send();
      }

      Mqtt5Publish reply = answered.receive();
      assertThat(reply.getPayloadAsBytes()).asString(UTF_8).isEqualTo("device of acme");
      assertThat(reply.getCorrelationData()).hasValue(ByteBuffer.wrap(new byte[] {1}));
      List.of(responder, acme, globex).forEach(Mqtt5BlockingClient::disconnect);
    }
  }

  private static void http(LoginSite site) throws Exception {
    String request =
        """
        {"payload":"curl","ttl_ms":600000,"headers":{"response-topic":"replies","correlation-data":"my own"}}
        """;
    var sent =
        site.api(
            "acme-key",
            "POST",
            "topics/quotes%2Fjava/messages",
            request,
            "Content-Type",
            "application/x-ndjson");
    assertThat(sent.statusCode()).as(sent.body()).isEqualTo(200);

    String mine = "&wait=50s&filter=header.correlation-data%20==%20'my%20own'";
    assertThat(site.api("acme-key", "GET", OWN + mine, "").body()).contains("prices of curl");
    assertThat(site.api("acme-key", "GET", OWN, "").body())
        .contains("prices of acme")
        .doesNotContain("globex", "root");
    assertThat(site.api("globex-key", "GET", OWN, "").body())
        .contains("prices of globex")
        .doesNotContain("acme", "curl");
    for (String path :
        List.of("topics/replies/messages?after=0", "events?topics=replies,replies")) {
      assertThat(site.api("acme-key", "GET", path, "").statusCode()).as(path).isEqualTo(403);
    }
    assertThat(
            site.api("acme-key", "POST", "tokens", "{\"topics\":[\"replies\"],\"ttl_ms\":1000}")
                .statusCode())
        .isEqualTo(403);
    assertThat(site.api(LoginSite.ROOT, "GET", OWN, "").body()).contains("acme", "globex");
    assertThat(
            site.api(
                    LoginSite.ROOT,
                    "GET",
                    "topics/quotes%2Fjava/messages?from=earliest&max=100",
                    "")
                .body())
        .as("what a responder needs to let its reply expire")
        .contains("\"ttl_ms\":600000");
  }
}
