package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.core.embedded.EmbeddedProvider;
import io.blipmq.server.config.EmbeddedConfig;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An embedded broker that listens on a port. */
final class EmbeddedServerIT {
  private static final BrokerSettings PORT = BrokerSettings.defaults().withListen("0");

  @TempDir private Path folder;

  private static HttpResponse<String> get(BlipMQ broker, String path, String key)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + broker.port().orElseThrow() + path));
    if (!key.isEmpty()) {
      request.header("Authorization", "Bearer " + key);
    }
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void onePortHasTheConsoleAndMetricsWhichNeedTheKeyOfTheFile() throws Exception {
    Path file = folder.resolve("blipmq.toml");
    Files.writeString(file, "[auth]\nallowed_api_keys = [\"secret\"]\n");
    try (BlipMQ broker = BlipMQ.open(EmbeddedOptions.inMemory(), PORT.withServerConfig(file))) {
      broker.topic("orders").publish("shoes");
      assertThat(get(broker, "/metrics", "secret").body()).contains("topic=\"orders\"");
      assertThat(get(broker, "/healthz", "secret").body()).contains("\"status\":\"ok\"");
      assertThat(get(broker, "/metrics", "").statusCode()).isEqualTo(401);
      assertThat(get(broker, "/healthz", "").statusCode()).isEqualTo(401);
      assertThat(get(broker, "/readyz", "").statusCode()).isEqualTo(200);
      assertThat(get(broker, "/console/", "").statusCode()).isEqualTo(200);
    }
  }

  @Test
  void theProgramCannotPublishWhileClosingWaitsForAJob() throws Exception {
    BrokerSettings patient = PORT.withServerSetting("server.shutdown_timeout_ms", "1m");
    BlipMQ broker = BlipMQ.open(EmbeddedOptions.inMemory(), patient);
    Consumer billing = broker.subscribe("orders", "billing");
    broker.publish("orders", "shoes");
    var order = billing.receive();
    try (var _ = RawClient.greeted(broker.port().orElseThrow())) {
      Thread closing = Thread.startVirtualThread(broker::close);
      await()
          .untilAsserted(() ->
              assertThatThrownBy(() -> broker.publish("news", "late"))
                  .isInstanceOf(BlipException.ShuttingDown.class));
      billing.ack(order);
      closing.join();
    }
  }

  @Test
  void closingDoesNotWaitForTheProgramAndLeavesTheJournalToAPlainBroker() throws Exception {
    EmbeddedOptions journal = EmbeddedOptions.journaled(folder);
    BrokerSettings patient = PORT.withServerSetting("server.shutdown_timeout_ms", "1h");
    try (BlipMQ broker = BlipMQ.open(journal, patient)) {
      Consumer billing = broker.topic("orders").subscribe("billing");
      broker.topic("orders").publish(Message.of(new byte[2 << 20]));
      assertThat(billing.receive().message().size()).isEqualTo(2 << 20);
    }
    try (BlipMQ broker = BlipMQ.open(journal);
        Consumer billing = broker.topic("orders").subscribe("billing")) {
      assertThat(broker.port()).isEmpty();
      assertThat(billing.receive().message().size()).isEqualTo(2 << 20);
    }
  }

  @Test
  void theEngineIsConfiguredAsWithoutAPort() throws Exception {
    EmbeddedOptions changed =
        EmbeddedOptions.journaled(folder)
            .withFsyncPolicy(new FsyncPolicy.EveryN(2))
            .withMaxJournalBytes(1L << 30)
            .withMemoryLimitBytes(8 << 20)
            .withDedupWindow(Duration.ofDays(2));
    BrokerSettings groups =
        PORT.withNewGroupsAtLatest(true)
            .withGroups(
                GroupSettings.unchanged()
                    .withAckDeadline(Duration.ofMinutes(7))
                    .withMaxRetries(9)
                    .withMaxLostWorkers(4)
                    .withRetryBackoff(Duration.ofMinutes(1))
                    .withRetryBackoffMax(Duration.ofMinutes(5)));
    ServerConfig plain = sameEngine(EmbeddedOptions.inMemory(), PORT);
    assertThat(plain.journal()).isEmpty();
    assertThat(plain.metrics().gateway()).isEmpty();
    assertThat(plain.gateway().address().getAddress().isLoopbackAddress()).isTrue();
    var journal = sameEngine(changed, groups).journal().orElseThrow();
    assertThat(journal.folder()).isEqualTo(folder);
    assertThat(journal.policy()).isEqualTo(new FsyncPolicy.EveryN(2));
    assertThat(journal.maxBytes()).isEqualTo(1L << 30);
    var slow = PORT.withGroups(GroupSettings.unchanged().withRetryBackoff(Duration.ofMinutes(1)));
    assertThat(EmbeddedConfig.load("0", changed, slow).broker().subscriptions().retryBackoff())
        .isEqualTo(Duration.ofMinutes(1));
  }

  private static ServerConfig sameEngine(EmbeddedOptions options, BrokerSettings settings)
      throws Exception {
    ServerConfig config = EmbeddedConfig.load("0", options, settings);
    assertThat(config.broker())
        .usingRecursiveComparison()
        .ignoringFields("maxMessageBytes")
        .isEqualTo(EmbeddedProvider.config(options, settings));
    return config;
  }

  /** Only reads the configuration, so that nothing listens if the check should fail. */
  @Test
  void aPublicAddressNeedsKeys() {
    assertThatThrownBy(() -> EmbeddedConfig.load("0.0.0.0:0", EmbeddedOptions.inMemory(), PORT))
        .hasMessageContaining("auth.allowed_api_keys");
  }

  @Test
  void wrongSettingsAreNamed() {
    BrokerSettings wrong =
        PORT.withListen("70000")
            .withServerSetting("wal.directory", "elsewhere")
            .withServerSetting("cluster.node", "a")
            .withServerSetting("console.enabeld", "false");
    assertThatThrownBy(() -> BlipMQ.open(EmbeddedOptions.inMemory(), wrong))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContainingAll(
            "70000", "EmbeddedOptions chooses the journal", "cannot join", "console.enabled");
  }

  @Test
  void anUnknownSettingIsNamedWithoutItsValue() {
    BrokerSettings wrong = PORT.withServerSetting("auth.api_kyes", "secret");
    assertThatThrownBy(() -> BlipMQ.open(EmbeddedOptions.inMemory(), wrong))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContainingAll("auth.api_kyes", "unknown key")
        .hasMessageNotContaining("secret");
  }

  @Test
  void aKeyFromAMissingEnvironmentVariableIsExplained() {
    String missing = System.getenv("NO_SUCH_VARIABLE");
    assertThatThrownBy(() -> PORT.withServerSetting("auth.allowed_api_keys", missing))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContainingAll("auth.allowed_api_keys", "environment variable");
    assertThatThrownBy(() -> ConnectOptions.to("localhost").withApiKey(missing))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContainingAll("API key", "environment variable");
  }

  @Test
  void aTakenPortMakesNoJournal() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      BrokerSettings settings = PORT.withListen(String.valueOf(taken.getLocalPort()));
      assertThatThrownBy(() -> BlipMQ.open(EmbeddedOptions.journaled(folder), settings))
          .isInstanceOf(BlipException.Conflict.class)
          .hasMessageContaining("cannot listen on 127.0.0.1:" + taken.getLocalPort())
          .message()
          .containsOnlyOnce("listen on");
      assertThat(folder).isEmptyDirectory();
    }
  }

  @Test
  void aJournalInUseFailsAsWithoutAPort() {
    EmbeddedOptions journal = EmbeddedOptions.journaled(folder);
    try (BlipMQ first = BlipMQ.open(journal)) {
      assertThatThrownBy(() -> BlipMQ.open(journal, PORT))
          .isInstanceOf(BlipException.StorageFailed.class);
      assertThat(first.stats().topics()).isZero();
    }
  }
}
