package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.jwt.TokenProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each request on a kept-alive connection is judged by its own token, as it is at that time. */
final class JwtKeepAliveIT {
  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir Path folder;
  private TokenProvider provider;
  private BlipServer server;
  private RawClient client;

  @BeforeEach
  void start() throws Exception {
    provider = TokenProvider.start();
    String table =
        "issuer=%s;audience=blipmq;publish={sub};jwks_file=%s"
            .formatted(provider.issuer(), writeKeys());
    Map<String, String> options =
        Map.of(
            "server.port", "0",
            "server.shutdown_timeout_ms", "0",
            "metrics.enabled", "false",
            "wal.enabled", "false",
            "auth.jwt", table);
    server = BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
    client = new RawClient(server.port());
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    server.close();
    provider.close();
  }

  private Path writeKeys() throws IOException {
    return Files.writeString(folder.resolve("keys.json"), provider.keySet());
  }

  private int publish(String token) throws IOException {
    String login = token.isEmpty() ? "" : "Authorization: Bearer " + token + "\r\n";
    client.write(
        "POST /api/v1/topics/anna/messages HTTP/1.1\r\nHost: localhost\r\n"
            + login
            + "Content-Length: 1\r\n\r\nx");
    String head = JwtClients.readUntil(client, "\r\n\r\n");
    client.readText(Integer.parseInt(head.replaceAll("(?is).*content-length: (\\d+).*", "$1")));
    return Integer.parseInt(head.split(" ", -1)[1]);
  }

  private void repeat(String token) throws IOException {
    for (int i = 0; i < 3; i++) {
      assertThat(publish(token)).isEqualTo(200);
    }
  }

  @Test
  void anotherTokenGainsNothingFromTheLastOne() throws IOException {
    String anna = provider.token("anna", HOUR, "");
    String bert = provider.token("bert", HOUR, "");
    String mixed = anna.substring(0, anna.lastIndexOf('.')) + bert.substring(bert.lastIndexOf('.'));
    for (var other : Map.of(bert, 403, mixed, 401, "", 401).entrySet()) {
      repeat(anna);
      assertThat(publish(other.getKey())).isEqualTo(other.getValue());
      assertThat(publish(other.getKey())).isEqualTo(other.getValue());
    }
  }

  @Test
  void aRepeatedTokenExpires() throws IOException {
    // The first requests are slow, and would use up the short token's life.
    repeat(provider.token("anna", HOUR, ""));
    String token = provider.token("anna", Duration.ofSeconds(3), "");
    await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(() -> publish(token) == 401);
  }

  @Test
  void aReloadThatRemovesItsSigningKeyEndsARepeatedToken() throws IOException {
    String token = provider.token("anna", HOUR, "");
    repeat(token);
    provider.rotate();
    provider.withdrawOldKeys();
    writeKeys();
    server.reload();
    await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(() -> publish(token) == 401);
  }
}
