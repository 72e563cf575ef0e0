package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.ServerConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console's files and logins, as a browser asks for them. */
final class ConsoleIT {
  private static final Pattern FILE = Pattern.compile("src=\"([^\"]+/app\\.js)\"");
  private static final Pattern TOKEN = Pattern.compile("\"token\":\"([0-9a-f]+)\"");
  private static final String STATS = "/api/v1/stats";
  private static final String TOPIC = "/api/v1/topics/demo";

  @TempDir Path folder;

  private final HttpClient client =
      HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build();

  @AfterEach
  void close() {
    client.shutdownNow();
  }

  private BlipServer start(Map<String, String> options) throws Exception {
    Map<String, String> all = new HashMap<>(options);
    all.put("server.port", "0");
    all.put("metrics.port", "0");
    all.put("wal.directory", folder.resolve("wal").toString());
    return BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), all));
  }

  private HttpResponse<String> send(BlipServer server, String method, String path, String... more)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .method(method, BodyPublishers.noBody());
    if (more.length > 0) {
      request.headers(more);
    }
    return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static String token(HttpResponse<String> login) {
    assertThat(login.statusCode()).as(login.body()).isEqualTo(200);
    Matcher token = TOKEN.matcher(login.body());
    assertThat(token.find()).as(login.body()).isTrue();
    return token.group(1);
  }

  private static String cookie(HttpResponse<String> login) {
    String cookie = login.headers().firstValue("set-cookie").orElseThrow();
    assertThat(cookie).contains("HttpOnly", "SameSite=Strict");
    return cookie.substring(0, cookie.indexOf(';'));
  }

  @Test
  void isBehindTheRootOfBothPorts() throws Exception {
    try (BlipServer server = start(Map.of())) {
      HttpResponse<String> page = send(server, "GET", "/");
      assertThat(page.uri()).hasPath("/console/");
      assertThat(page.headers().firstValue("cache-control")).hasValue("no-cache");
      assertThat(page.headers().firstValue("content-security-policy").orElseThrow())
          .startsWith("default-src 'none'; script-src 'self';");

      URI metrics = URI.create("http://127.0.0.1:" + server.httpPort().getAsInt() + "/");
      HttpRequest request = HttpRequest.newBuilder(metrics).build();
      assertThat(client.send(request, HttpResponse.BodyHandlers.ofString()).uri())
          .isEqualTo(page.uri());
    }
  }

  @Test
  void givesFilesThatBrowsersKeep() throws Exception {
    try (BlipServer server = start(Map.of())) {
      Matcher file = FILE.matcher(send(server, "GET", "/console/").body());
      assertThat(file.find()).isTrue();
      String path = "/console/" + file.group(1);
      HttpResponse<String> script = send(server, "GET", path);
      assertThat(script.body()).contains("import");
      assertThat(script.headers().firstValue("cache-control").orElseThrow()).contains("immutable");
      HttpResponse<String> compressed = send(server, "GET", path, "Accept-Encoding", "gzip");
      assertThat(compressed.headers().firstValue("content-encoding")).hasValue("gzip");

      for (String library : List.of("lit-html.js", "directives/repeat.js", "uPlot.esm.js")) {
        String address = path.replace("app.js", library);
        assertThat(send(server, "GET", address).statusCode()).as(library).isEqualTo(200);
      }

      assertThat(send(server, "GET", "/console/other/app.js").statusCode()).isEqualTo(404);
      String outside = path.replace("app.js", "..%2FConsole.class");
      assertThat(send(server, "GET", outside).statusCode()).isEqualTo(404);
    }
  }

  @Test
  void exchangesAKeyForACookie() throws Exception {
    try (BlipServer server = start(Map.of("allowed_api_keys", "secret"))) {
      assertThat(send(server, "GET", "/console/login").body()).isEqualTo("{\"key_required\":true}");
      assertThat(send(server, "POST", "/console/login").statusCode()).isEqualTo(401);
      HttpResponse<String> login =
          send(server, "POST", "/console/login", "Authorization", "Bearer secret");
      String cookie = cookie(login);
      assertThat(send(server, "GET", STATS).statusCode()).isEqualTo(401);
      assertThat(send(server, "GET", STATS, "Cookie", cookie).statusCode()).isEqualTo(200);

      // Another page can have the browser send the cookie, but does not know the token.
      assertThat(send(server, "PUT", TOPIC, "Cookie", cookie).statusCode()).isEqualTo(403);
      assertThat(
              send(server, "PUT", TOPIC, "Cookie", cookie, "X-CSRF-Token", token(login))
                  .statusCode())
          .isEqualTo(200);
      assertThat(token(send(server, "GET", "/console/login", "Cookie", cookie)))
          .isEqualTo(token(login));

      send(server, "POST", "/console/logout", "Cookie", cookie);
      assertThat(send(server, "GET", STATS, "Cookie", cookie).statusCode()).isEqualTo(401);
    }
  }

  /** The tabs of a browser share its cookie, which may belong to a newer login by now. */
  @Test
  void lateAnswersAboutAnEndedLoginLeaveTheCookieAlone() throws Exception {
    try (BlipServer server = start(Map.of("allowed_api_keys", "k"))) {
      String ended = cookie(send(server, "POST", "/console/login", "Authorization", "Bearer k"));
      for (HttpResponse<String> late :
          List.of(
              send(server, "POST", "/console/logout", "Cookie", ended),
              send(server, "GET", "/console/login", "Cookie", ended),
              send(server, "GET", "/console/login"))) {
        assertThat(late.headers().allValues("set-cookie")).as("%s", late).isEmpty();
      }

      // The cookie that is left grants nothing, and hides no key.
      assertThat(send(server, "GET", STATS, "Cookie", ended).statusCode()).isEqualTo(401);
      assertThat(send(server, "GET", STATS + "?access_token=k", "Cookie", ended).statusCode())
          .isEqualTo(200);
      token(send(server, "POST", "/console/login", "Cookie", ended, "Authorization", "Bearer k"));
    }
  }

  @Test
  void changesNothingWhereItIsReadOnly() throws Exception {
    try (BlipServer server = start(Map.of("console.read_only", "true"))) {
      HttpResponse<String> login = send(server, "POST", "/console/login");
      String cookie = cookie(login);
      assertThat(send(server, "GET", STATS, "Cookie", cookie).statusCode()).isEqualTo(200);
      assertThat(send(server, "PUT", TOPIC, "Cookie", cookie, "X-CSRF-Token", token(login)).body())
          .contains("console.read_only");
      assertThat(send(server, "PUT", TOPIC).statusCode()).isEqualTo(200);
    }
  }

  @Test
  void showsNoPayloadsWhereItMayNot() throws Exception {
    try (BlipServer server = start(Map.of("console.payloads", "false"))) {
      HttpResponse<String> login = send(server, "POST", "/console/login");
      String[] browser = {"Cookie", cookie(login), "X-CSRF-Token", token(login)};
      new ApiClient(server.port(), "").call(200, "POST", "topics/demo/messages", "hidden");

      for (String path :
          List.of(
              "/messages?from=earliest", "/messages?after=", "/receive?group=g&from=earliest")) {
        String method = path.startsWith("/receive") ? "POST" : "GET";
        assertThat(send(server, method, TOPIC + path, browser).body())
            .contains("\"offset\":0")
            .doesNotContain("payload", "hidden");
      }
      assertThat(send(server, "GET", TOPIC + "/messages?after=&text=h", browser).statusCode())
          .isEqualTo(403);
      assertThat(send(server, "POST", "/api/v1/backups", browser).body())
          .contains("console.payloads");
      // Events of the broker are nobody's messages.
      assertThat(send(server, "PUT", "/api/v1/topics/other", browser).statusCode()).isEqualTo(200);
      assertThat(
              send(server, "GET", "/api/v1/topics/$SYS%2Faudit/messages?from=earliest", browser)
                  .body())
          .contains("topic.created");
    }
  }

  /** As a key it would do what the console may not, by any protocol. */
  @Test
  void givesACookieThatIsNoKey() throws Exception {
    Map<String, String> options = Map.of("allowed_api_keys", "k", "console.read_only", "true");
    try (BlipServer server = start(options)) {
      String cookie = cookie(send(server, "POST", "/console/login", "Authorization", "Bearer k"));
      String value = cookie.substring(cookie.indexOf('=') + 1);
      assertThat(send(server, "PUT", TOPIC, "Authorization", "Bearer " + value).statusCode())
          .isEqualTo(401);
      try (RawClient client = RawClient.greeted(server.port())) {
        assertThat(client.auth(value).type()).isEqualTo(RawClient.NACK);
      }
    }
  }

  @Test
  void isNotThereWhereItIsOff() throws Exception {
    try (BlipServer server = start(Map.of("console.enabled", "false"))) {
      assertThat(send(server, "GET", "/console/").statusCode()).isEqualTo(404);
    }
  }
}
