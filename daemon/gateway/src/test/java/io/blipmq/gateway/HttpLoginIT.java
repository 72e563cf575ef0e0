package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Principal;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Requests that came with the cookie of a console login end when that login does. */
final class HttpLoginIT {
  private static final String MESSAGES = "/api/v1/topics/t/messages";
  private static final String EVENTS = "text/event-stream";

  private final Set<String> logins = ConcurrentHashMap.newKeySet();
  private final RunningGateway server =
      RunningGateway.with(
          new Authenticator() {
            @Override
            public boolean required() {
              return false;
            }

            @Override
            public Optional<Principal> authenticate(String apiKey) {
              return Optional.empty();
            }

            @Override
            public Optional<Principal> loggedIn(String cookie) {
              return Optional.of(Principal.ANYONE).filter(_ -> logins.contains(cookie));
            }
          },
          config -> config);
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private RawHttp get(String path, String type, String login) {
    logins.add(login);
    return RawHttp.connect(server.port())
        .send(
            "GET %s HTTP/1.1\r\nHost: x\r\nAccept: %s\r\nCookie: blipmq=%s\r\n\r\n"
                .formatted(path, type, login));
  }

  @Test
  void theBasicAuthenticationOfASiteDoesNotHideTheLogin() {
    String request =
        """
        GET /api/v1/stats HTTP/1.1\r
        Host: x\r
        Cookie: blipmq=ada\r
        Authorization: Basic YTpi\r
        \r
        """;
    logins.add("ada");
    try (RawHttp page = RawHttp.connect(server.port()).send(request)) {
      assertThat(page.head()).contains("200 OK");
    }
    logins.remove("ada");
    try (RawHttp page = RawHttp.connect(server.port()).send(request)) {
      assertThat(page.until("}")).contains("the login has expired");
    }
  }

  @Test
  void aLogoutEndsTheStreamsAndWaitsOfThatLoginAndOfNoOther() throws IOException {
    try (RawHttp busy = get(MESSAGES, EVENTS, "ada");
        RawHttp quiet = get("/api/v1/topics/quiet/messages", EVENTS, "ada");
        RawHttp waiting = get(MESSAGES + "?wait=60s", "application/json", "ada");
        RawHttp figures = get("/api/v1/live", EVENTS, "ada");
        RawHttp other = get(MESSAGES, EVENTS, "bob")) {
      List.of(busy, quiet, figures, other)
          .forEach(one -> assertThat(one.head()).contains("200 OK"));
      await().until(() -> server.broker().stats().subscriptions() == 4);

      logins.remove("ada");
      http.post(MESSAGES, "secret").expect(200);

      for (RawHttp ended : List.of(busy, quiet, waiting, figures)) {
        assertThat(ended.in.readAllBytes()).asString().doesNotContain("secret");
      }
      other.until("secret");
    }
  }
}
