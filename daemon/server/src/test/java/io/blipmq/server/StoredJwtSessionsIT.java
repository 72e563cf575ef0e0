package io.blipmq.server;

import static io.blipmq.server.JwtClients.mqtt;
import static io.blipmq.server.JwtClients.readPacket;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.jwt.TokenProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens a sample journal with the MQTT session of a JWT's subject: its subscription, a queued
 * message and its will. {@code -Dblipmq.fixture=write} writes it if it is missing; never replace
 * it.
 */
final class StoredJwtSessionsIT {
  private static final Path SAMPLE = Path.of("src/test/resources/stored-jwt-sessions-1");
  private static final String OPERATOR = "the-key-of-the-operator";
  private static final String NEW_SESSION = "\40\0\0";
  private static final String OLD_SESSION = "\40\1\0";
  private static final String TENANT = "publish={tenant}/#";

  @TempDir Path folder;

  /** Each run has another signing key, on which nothing stored may depend. */
  private TokenProvider provider;

  @BeforeEach
  void copySample() throws Exception {
    provider = TokenProvider.start();
    Files.writeString(folder.resolve("keys.json"), provider.keySet());
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(SAMPLE)) {
      write();
    } else {
      SampleBroker.copySegments(SAMPLE, folder.resolve("wal"));
    }
  }

  @AfterEach
  void stop() {
    provider.close();
  }

  private void write() throws Exception {
    RawClient anna;
    try (BlipServer server = start(TENANT)) {
      anna = device(server, "shop", "anna", "acme/state");
      readPacket(anna);
      anna.write(JwtClients.subscribe("acme/#"));
      readPacket(anna);
      publish(server, "queued");
    }
    anna.close();
    SampleBroker.copySegments(folder.resolve("wal"), SAMPLE);
  }

  private BlipServer start(String publish) throws Exception {
    String rules =
        ";audience=blipmq;subscribe={tenant}/#;jwks_file=" + folder.resolve("keys.json") + ";";
    Map<String, String> options =
        Map.of(
            "server.port",
            "0",
            "server.shutdown_timeout_ms",
            "0",
            "metrics.enabled",
            "false",
            "wal.path",
            folder.resolve("wal").toString(),
            "auth.allowed_api_keys",
            OPERATOR,
            "auth.jwt",
            "issuer=shop" + rules + publish + ",issuer=other" + rules + TENANT);
    return BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
  }

  private RawClient device(BlipServer server, String issuer, String subject, String will)
      throws IOException {
    String token =
        provider.sign(
            "{'alg':'RS256','kid':'key-1'}",
            "{'iss':'%s','aud':'blipmq','sub':'%s','tenant':'acme','exp':9999999999}"
                .formatted(issuer, subject));
    return mqtt(server.port(), "device", token, will);
  }

  private static void publish(BlipServer server, String text) throws Exception {
    new ApiClient(server.port(), OPERATOR).call(200, "POST", "topics/acme%2Fnews/messages", text);
  }

  @Test
  void theSubjectGetsItsSessionWithTheMessageAndTheWill() throws Exception {
    try (BlipServer server = start(TENANT);
        RawClient anna = device(server, "shop", "anna", "")) {
      assertThat(readPacket(anna)).startsWith(OLD_SESSION);
      assertThat(readPacket(anna) + readPacket(anna))
          .contains("acme/news", "queued", "acme/state", "gone");
    }
  }

  @Test
  void nobodyElseGetsTheSession() throws Exception {
    try (BlipServer server = start(TENANT);
        RawClient bert = device(server, "shop", "bert", "");
        RawClient namesake = device(server, "other", "anna", "")) {
      assertThat(readPacket(bert)).startsWith(NEW_SESSION);
      assertThat(readPacket(namesake)).startsWith(NEW_SESSION);
      assertThat(new ApiClient(server.port(), OPERATOR).get("sessions").toString())
          .contains("\"device@XZRHVTpy7p15\"");
    }
  }

  @Test
  void theWillEndsWhenNoTableOfItsIssuerPermitsItsTopic() throws Exception {
    try (BlipServer server = start("publish={tenant}/orders");
        RawClient anna = device(server, "shop", "anna", "")) {
      assertThat(readPacket(anna)).startsWith(OLD_SESSION);
      assertThat(readPacket(anna)).endsWith("queued");
      publish(server, "later");
      assertThat(readPacket(anna)).endsWith("later");
    }
  }
}
