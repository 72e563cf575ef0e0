package io.blipmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.connectors.webhook.SigningKey;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.gateway.Gateway;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.metrics.StatusPages;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Connectors as the daemon runs them. */
final class ConnectorsIT {
  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir Path folder;

  private static ServerConfig withWebhook(String fields) throws ConfigException {
    String webhook = "name=crm;topic=t;secret=" + SigningKey.generate() + ";" + fields;
    return ServerConfig.load(
        Optional.empty(),
        Map.of(),
        Map.of(
            "server.port",
            "0",
            "metrics.port",
            "0",
            "wal.enabled",
            "false",
            "connectors.webhooks",
            webhook));
  }

  @Test
  void aWebhookWithUnusableTlsFilesDoesNotStart() throws Exception {
    String ca = "tls_ca=" + folder.resolve("none.pem");
    assertThatThrownBy(() -> withWebhook("url=https://crm.example;" + ca))
        .hasMessageContainingAll("can't read", "none.pem");
    Files.writeString(folder.resolve("none.pem"), "no certificate");
    assertThatThrownBy(() -> BlipServer.start(withWebhook("url=https://crm.example;" + ca)))
        .hasMessageContaining("webhook crm");
    assertThatThrownBy(() -> withWebhook("url=http://crm.example;max_retries=1;" + ca))
        .hasMessageContaining("needs an https:// URL")
        .hasMessageNotContaining("unknown key");
  }

  @Test
  void aWebhookOfTheConfigurationDeliversAndIsExplainedWhenItFails() throws Exception {
    CompletableFuture<String> path = new CompletableFuture<>();
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          path.complete(exchange.getRequestURI().getPath());
          exchange.sendResponseHeaders(500, -1);
          exchange.close();
        });
    receiver.start();
    String webhook =
        "name=crm;topic=orders/+;url=http://127.0.0.1:%d/hook;secret=%s;allow_private"
            .formatted(receiver.getAddress().getPort(), SigningKey.generate());
    Map<String, String> options =
        Map.of(
            "server.port",
            "0",
            "metrics.port",
            "0",
            "wal.path",
            folder.toString(),
            "connectors.webhooks",
            webhook);
    try (BlipServer server =
        BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options))) {
      ApiClient client = new ApiClient(server.port(), "");
      client.call(200, "POST", "topics/orders%2F1/messages", "a pair of shoes");
      assertThat(path.get(LONG.toSeconds(), java.util.concurrent.TimeUnit.SECONDS))
          .isEqualTo("/hook");
      await()
          .atMost(LONG)
          .untilAsserted(() ->
              assertThat(client.get("explain").toString())
                  .contains("webhook-fails", "webhook-crm", "answered 500"));
    } finally {
      receiver.stop(0);
    }
  }

  /** Every way to start a broker opens its port through this opener, also on a new leader. */
  @Test
  void carriesAMessageThatIsConfirmedAsSoonAsThePortIsOpen() throws Exception {
    CompletableFuture<String> posted = new CompletableFuture<>();
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          posted.complete(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    receiver.start();
    try (BlipMQ far =
            BlipMQ.open(
                EmbeddedOptions.inMemory(), BrokerSettings.defaults().withListen("127.0.0.1:0"));
        Consumer bridged = far.topic("t").subscribe("reader")) {
      String webhook =
          "name=crm;topic=t;url=http://127.0.0.1:%d;secret=%s;allow_private"
              .formatted(receiver.getAddress().getPort(), SigningKey.generate());
      Map<String, String> options =
          Map.of(
              "server.port",
              "0",
              "wal.enabled",
              "false",
              "connectors.bridges",
              "name=b;out=t;url=mqtt://127.0.0.1:" + far.port().orElseThrow(),
              "connectors.webhooks",
              webhook);
      ServerConfig config = ServerConfig.load(Optional.empty(), Map.of(), options);
      RunningBroker.GatewayOpener opener =
          (listeners, broker, keys, routes) -> {
            Gateway gateway = Gateway.start(listeners, broker, keys, routes);
            new EmbeddedBroker(broker).topic("t").publishAsync(Message.of("first")).join();
            return gateway;
          };
      var process =
          new RunningBroker.Context(
              config,
              new StatusPages(1, 1),
              OptionalInt.empty(),
              opener,
              Logins.open(config),
              Optional.empty(),
              false);
      try (var _ =
          RunningBroker.begin(process, RunningBroker.Storage.of(Optional.empty()), () -> {})) {
        assertThat(posted).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("first");
        assertThat(bridged.receive(LONG).orElseThrow().text()).isEqualTo("first");
      }
    } finally {
      receiver.stop(0);
    }
  }

  @Test
  void aPausedWebhookExplainsItsGroupAndNothingOffersToDeleteIt() throws Exception {
    HttpServer receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          exchange.getResponseHeaders().add("Retry-After", "3600");
          exchange.sendResponseHeaders(429, -1);
          exchange.close();
        });
    receiver.start();
    String url = "allow_private;url=http://127.0.0.1:" + receiver.getAddress().getPort();
    try (BlipServer server = BlipServer.start(withWebhook(url))) {
      ApiClient client = new ApiClient(server.port(), "");
      server.broker().subscribe("t", SubscribeOptions.group("other"), () -> {}).close();
      client.call(200, "POST", "topics/t/messages", "alarm");
      await()
          .atMost(LONG)
          .until(() ->
              server.broker().explainer().group("t", "webhook-crm").findings().stream()
                      .filter(
                          one -> one.code().matches("webhook-paused|group-waiting-for-connector"))
                      .count()
                  == 2);

      JsonNode group = client.get("explain?topic=t&group=webhook-crm");
      assertThat(group.findValuesAsString("code"))
          .containsExactly("webhook-paused", "webhook-fails", "group-waiting-for-connector");
      assertThat(group.toString()).contains("paused until", "1 message is waiting");
      assertThat(group.findValues("actions")).allMatch(JsonNode::isEmpty);
      assertThat(client.get("explain?topic=t&group=webhook-crm&offset=0").toString())
          .contains("webhook-paused")
          .doesNotContain("Delete the group");
      for (String path : List.of("explain", "explain?topic=t")) {
        assertThat(client.get(path).findValuesAsString("code")).containsOnlyOnce("webhook-paused");
      }
      assertThat(client.get("explain?topic=t&group=other").findValuesAsString("code"))
          .containsExactly("group-without-consumers");
      assertThat(client.get("connectors").toString()).contains("\"warnings\":[\"paused\"]");
      assertThat(server.broker().admin().explain("t", "webhook-crm").toString())
          .contains("is waiting for the webhook crm");
    } finally {
      receiver.stop(0);
    }
  }
}
