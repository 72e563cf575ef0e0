package io.blipmq.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.gateway.connection.auth.Token;
import io.blipmq.gateway.connection.auth.TokenSecret;
import io.blipmq.server.config.ApiKeys;
import io.blipmq.server.config.ServerConfig;
import java.io.Reader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Browser tokens among brokers that share {@code auth.token_secret}. */
final class SharedTokensIT {
  private static final String SECRET = "exactly-thirty-two-bytes-of-text";
  private static final String WEB = "name=web;key=web-key;subscribe=#";
  private static final String DIGEST = ApiKeys.Digest.of("web-key").toString();
  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir Path folder;

  @Test
  void aPageThatChangesBrokerKeepsItsTokenAndIsToldOfAPossibleGap() throws Exception {
    try (BlipServer first = start("a", SECRET, WEB);
        BlipServer second = start("b", SECRET + "\n", WEB)) {
      String token = issue(first, "web-key");
      assertThat(token).startsWith("bmqt2.");

      for (List<BlipServer> move : List.of(List.of(first, second), List.of(second, first))) {
        String bookmark = firstField(move.getFirst(), token, "", "id:");
        assertThat(firstField(move.getLast(), token, bookmark, "data:{\"certain\":"))
            .startsWith("false");
      }
      var holder = new ApiClient(second.port(), token);
      holder.call(403, "GET", "topics/other/messages?wait=0s", "");
      holder.call(403, "POST", "topics/news/messages", "x");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', " + WEB + ", has no auth.token_secret",
    SECRET + "!, " + WEB + ", another auth.token_secret",
    SECRET + ", name=web;key=other-key;subscribe=#, lacks its API key",
    SECRET + ", name=shop;key=web-key;subscribe=#, lacks its API key",
    SECRET + ", name=web;key=web-key;subscribe=sports, may no longer read"
  })
  void aBrokerNeedsTheSecretTheKeyAndThePermission(String secret, String key, String reason)
      throws Exception {
    try (BlipServer server = start("a", secret, key)) {
      assertThat(read(server, signed("web", DIGEST, HOUR, "news"), 401)).contains(reason);
    }
  }

  @Test
  void checksTheTopicsAndTheLifetimeAgain() throws Exception {
    try (BlipServer server = start("a", SECRET, WEB)) {
      String root = ApiKeys.Digest.of("root").toString();
      read(server, signed("key-1", root, Duration.ofDays(7), "news"), 200);
      assertThat(read(server, signed("key-1", root, Duration.ofDays(8), "news"), 401))
          .contains("7 days");
      assertThat(read(server, signed("key-1", root, HOUR.negated(), "news"), 401))
          .contains("expired");
      for (String topics : List.of("news,$SYS/#", "news,a/#/b", "news,".repeat(33))) {
        read(server, signed("key-1", root, HOUR, topics), 401);
      }
      read(server, issue(server, "root").replace("bmqt2.", "bmqt1."), 401);
    }
  }

  @Test
  void aTokenOfAnIssuerWithoutAKeyStaysWithItsBroker() throws Exception {
    try (BlipServer first = start("a", SECRET, "");
        BlipServer second = start("b", SECRET, "")) {
      String token = issue(first, "");
      read(first, token, 200);
      read(second, token, 401);
      read(second, signed("anyone", "", HOUR, "news"), 401);
      read(second, signed("embedded:program", "", HOUR, "news"), 401);
    }
  }

  @Test
  void earlierTokensStayValidAndTheSecretIsNeitherShownNorStored() throws Exception {
    String earlier;
    try (BlipServer server = start("a", "", WEB)) {
      earlier = issue(server, "web-key");
    }
    try (BlipServer server = start("a", SECRET, WEB)) {
      assertThat(earlier).startsWith("bmqt1.");
      read(server, earlier, 200);
      read(server, issue(server, "web-key"), 200);
      assertThat(new ApiClient(server.port(), "root").get("settings").toString())
          .contains("auth.token_secret")
          .doesNotContain(SECRET);
    }
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        assertThat(Files.readString(file, ISO_8859_1).contains(SECRET)).as("%s", file).isFalse();
      }
    }
  }

  @Test
  void refusesAShortSecretAndOneThatIsAnApiKey() {
    assertThatThrownBy(() -> config("a", SECRET.substring(1), WEB))
        .hasMessageContaining("at least 32 bytes")
        .hasMessageNotContaining("thirty-two");
    assertThatThrownBy(() -> config("a", SECRET, WEB.replace("web-key", SECRET)))
        .hasMessageContaining("also an API key")
        .hasMessageNotContaining("thirty-two");
  }

  @Test
  void readsAndWritesTheSampleOfVersion2() throws Exception {
    var sample = new Properties();
    try (Reader reader =
        Files.newBufferedReader(Path.of("src/test/resources/token-2.properties"))) {
      sample.load(reader);
    }
    String text = sample.getProperty("token");
    var claims = new Token("web", 1_700_000_000_000L, List.of("news", "cafés/#"));

    assertThat(Token.parse(text)).contains(claims);
    assertThat(claims.signShared(TokenSecret.of(SECRET).orElseThrow(), DIGEST)).isEqualTo(text);
    assertThat(Token.redact("?access_token=" + text)).isEqualTo("?access_token=[token]");
    try (BlipServer server = start("a", sample.getProperty("secret"), sample.getProperty("key"))) {
      // The broker reports the expiry only after it has accepted the signature.
      assertThat(read(server, text, 401)).contains("expired at 2023-11-14");
    }
  }

  private BlipServer start(String name, String secret, String key) throws Exception {
    return BlipServer.start(config(name, secret, key));
  }

  private ServerConfig config(String name, String secret, String key) throws Exception {
    Map<String, String> options = new HashMap<>();
    options.put("server.port", "0");
    options.put("metrics.enabled", "false");
    options.put("wal.path", folder.resolve(name).toString());
    if (!key.isEmpty()) {
      options.put("auth.allowed_api_keys", "root");
      options.put("auth.keys", key);
    }
    return ServerConfig.load(Optional.empty(), Map.of("BLIPMQ_AUTH_TOKEN_SECRET", secret), options);
  }

  private static String signed(String issuer, String digest, Duration ttl, String topics) {
    return new Token(
            issuer, System.currentTimeMillis() + ttl.toMillis(), List.of(topics.split(",")))
        .signShared(TokenSecret.of(SECRET).orElseThrow(), digest);
  }

  private static String issue(BlipServer server, String key) throws Exception {
    return new ApiClient(server.port(), key)
        .call(200, "POST", "tokens", "{\"topics\":[\"news\"]}")
        .get("token")
        .asString();
  }

  private static String read(BlipServer server, String token, int status) throws Exception {
    return new ApiClient(server.port(), token)
        .call(status, "GET", "topics/news/messages?wait=0s", "")
        .toString();
  }

  /** Opens an event stream, and returns the rest of its first line with this beginning. */
  private static String firstField(BlipServer server, String token, String after, String start)
      throws Exception {
    var uri =
        URI.create(
            "http://127.0.0.1:%d/api/v1/events?access_token=%s&after=%s"
                .formatted(server.port(), token, after));
    var request = HttpRequest.newBuilder(uri).header("Accept", "text/event-stream").build();
    try (HttpClient client = HttpClient.newHttpClient();
        Stream<String> lines = client.send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
      return lines
          .map(line -> line.replace(": ", ":"))
          .filter(line -> line.startsWith(start))
          .findFirst()
          .orElseThrow()
          .substring(start.length());
    }
  }
}
