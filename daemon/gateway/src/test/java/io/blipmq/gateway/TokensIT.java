package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.Incidents;
import io.blipmq.gateway.connection.auth.LoginReview;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.gateway.http.api.Api;
import io.blipmq.gateway.mqtt.MqttProtocol;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Browser tokens over event streams, WebSockets and MQTT. */
@ParameterizedClass
@EnumSource(DeliveryPath.class)
final class TokensIT {
  private static final String TOKENS = "/api/v1/tokens";
  private static final String TOPICS = "/api/v1/topics/";
  private static final String OWN = TOPICS + "u%2F1%2Fa/messages";
  private static final String SUBSCRIBE = "{\"command\":\"subscribe\",\"topic\":\"u/1/a\"}";

  private final KeyRing keys = new KeyRing().withManager("app", List.of("u/#"), List.of("u/#"));
  private final RunningGateway server;
  private final HttpPeer http;
  private final String token;

  TokensIT(DeliveryPath path) {
    server = RunningGateway.with(path, keys, config -> config);
    http = new HttpPeer(server.port());
    token =
        issue("{\"topics\":[\"u/1/#\"],\"ttl_ms\":\"10s\"}")
            .expect(200)
            .json()
            .get("token")
            .asString();
  }

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private static String[] bearer(String key) {
    return new String[] {"Authorization", "Bearer " + key};
  }

  private HttpPeer.Answer issue(String body) {
    return http.post(TOKENS, body, bearer("app"));
  }

  private String refusal(String text) {
    try (HttpPeer page = new HttpPeer(server.port())) {
      return page.get(OWN + "?access_token=" + text).problem(401, 401).get("detail").asString();
    }
  }

  private long count(String reason) {
    return server.gateway().stats().incidents().counts().stream()
        .filter(count -> count.cause().code().equals(reason))
        .mapToLong(Incidents.Count::total)
        .sum();
  }

  private WebSocketPeer socket(String credential) {
    return WebSocketPeer.open(server.port(), "/ws?access_token=" + credential, "blipmq.jsonlines");
  }

  @ParameterizedTest(name = "revoked: {0}")
  @ValueSource(booleans = {false, true})
  void streamsCreateNothingAndEndWithTheToken(boolean revoked) {
    try (RawHttp events = RawHttp.connect(server.port());
        WebSocketPeer lines = socket(token);
        MqttPeer mqtt = MqttPeer.keyed(server.port(), 5, token, "page", false)) {
      events.send(
          "GET "
              + OWN
              + "?access_token="
              + token
              + " HTTP/1.0\r\nAccept: text/event-stream\r\nCookie: blipmq=stale\r\n\r\n");
      events.until("\n\n");
      assertThat(lines.text(SUBSCRIBE).next()).contains("true");
      assertThat(lines.text(SUBSCRIBE.replace('1', '2')).next()).contains("false");
      mqtt.subscribe("u/1/#", "01");
      assertThat(server.broker().stats().topics()).isZero();
      assertThat(server.broker().table("mqtt/sessions").entries()).isEmpty();

      server.advance(Duration.ofSeconds(9));
      http.post(OWN, "mine", bearer("all")).expect(200);
      assertThat(events.until("\n\n")).contains("mine");
      assertThat(lines.next()).contains("mine");
      mqtt.message(0x30, "u/1/a", 0, "mine");

      if (revoked) {
        var app = keys.named("app").orElseThrow();
        keys.remove("app");
        server.gateway().reviewLogins(LoginReview.ending(app.name()));
      } else {
        server.advance(Duration.ofSeconds(2));
      }
      assertThat(events.read()).isEqualTo(-1);
      assertThat(lines.next()).isEqualTo("close 1000");
      assertThat(lines.closeReason()).isEqualTo(revoked ? "key-revoked" : "token-expired");
      mqtt.expectClosed();
      assertThat(refusal(token)).contains(revoked ? "revoked" : "expired at");
      await().until(() -> count("key-revoked") + count("token-expired") == 3);
      assertThat(count(revoked ? "key-revoked" : "token-expired")).isEqualTo(3);
    }
  }

  @Test
  void theBasicAuthenticationOfASiteDoesNotHideTheToken() {
    String[] basic = {"Authorization", "Basic YTpi"};
    String query = "?wait=0&access_token=" + token;
    http.get(OWN + query, basic).expect(200);
    http.get(TOPICS + "u%2F2/messages" + query, basic).expect(403);
    http.get(OWN + query, bearer("wrong")).expect(401);
  }

  @Test
  void everyAlteredOrTruncatedTokenIsRefused() {
    for (int i = "bmqt1.".length(); i < token.length(); i++) {
      String altered =
          token.substring(0, i) + (token.charAt(i) == 'A' ? 'B' : 'A') + token.substring(i + 1);
      for (String text : List.of(altered, token.substring(0, i))) {
        assertThat(http.get(OWN, bearer(text)).expect(401).body()).contains("altered");
      }
    }
  }

  @Test
  void aTokenNeverExceedsItsKey() {
    issue("{\"topics\":[\"u/1\",\"#\"]}").problem(403, 403);
    keys.with("app", List.of(), List.of("u/2/#"));
    assertThat(refusal(token)).contains("may no longer read");
  }

  @Test
  void invalidRequestsForTokensAreRefused() {
    for (String body :
        List.of(
            "",
            "{}",
            "{\"topics\":[\"u/#/a\"]}",
            "{\"topics\":[\"u/\\u0000x\"]}",
            "{\"topics\":[\"$SYS/#\"]}",
            "{\"topics\":[\"u\"],\"ttl_ms\":604800001}")) {
      issue(body).expect(400);
    }
    String many = ("\"u/" + "x".repeat(100) + "\",").repeat(31);
    assertThat(issue("{\"topics\":[" + many + "\"u\"]}").expect(400).body())
        .contains("fewer topics");
  }

  @Test
  void everyOtherRouteAndTopicIsRefused() {
    var mqtt = new MqttProtocol(MqttConfig.defaults()).administration();
    for (var route : Api.routes(HttpConfig.defaults(), mqtt, List.of()).all()) {
      String path = route.template().replaceAll("\\{\\w+}", "u%2F1%2Fa") + "?group=g";
      if (!route.open()) {
        http.send(route.method().name(), path, "", bearer(token)).problem(403, 403);
      }
    }
    for (String topic : List.of("u%2F2", "u%2F%23", "u%2F%2B%2Fa")) {
      http.get(TOPICS + topic + "/messages", bearer(token)).problem(403, 403);
    }
  }

  @Test
  void noRefusalAdvisesPuttingAnApiKeyInThePage() {
    assertThat(http.get(TOPICS + "u%2F2/messages", bearer(token)).expect(403).body())
        .contains("a token only reads the topics that it was issued for")
        .doesNotContain("API key");
    assertThat(http.get(OWN + "?group=g", bearer(token)).expect(403).body())
        .contains("from your server")
        .doesNotContain("API key");
    assertThat(http.post(OWN, "mine", bearer(token)).expect(403).body())
        .contains("from your server")
        .doesNotContain("API key");
  }

  @Test
  void anMqttClientCannotDisplaceASessionKeepOneOrJoinAGroup() {
    try (MqttPeer app = MqttPeer.keyed(server.port(), 4, "app", "same", false);
        MqttPeer page = MqttPeer.keyed(server.port(), 4, token, "same", true);
        MqttPeer persistent = MqttPeer.asking(server.port(), 4, token, "other", false)) {
      persistent.expect(0x20, "0005");
      page.send("82", "0001" + MqttPeer.text("$share/g/u/1/a") + "01").expect(0x90, "000180");
      app.nothing();
    }
  }

  @Test
  void aWebSocketLeavesMessagesForOneSubscriberToOthers() {
    String send = "{\"command\":\"send\",\"topic\":\"u/1/a\",\"msg\":\"for-X\",\"delivery\":\"X\"}";
    try (WebSocketPeer page = socket(token);
        WebSocketPeer app = socket("app")) {
      assertThat(page.text(SUBSCRIBE).next()).contains("true");
      assertThat(app.text(send.replace("X", "one")).next()).contains("true");
      assertThat(app.text(send.replace("X", "all")).next()).contains("true");
      assertThat(page.next()).contains("for-all");
      assertThat(app.text(SUBSCRIBE).next() + app.next()).contains("for-one");
    }
  }
}
