package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.token.Tokens;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.Response;
import java.time.Duration;
import java.util.List;
import tools.jackson.core.JsonParser;

/** Answers one request for a browser token. Used on the connection's event loop. */
final class TokenEndpoint {
  static final int MAX_TOPICS = 32;
  private static final long MAX_TTL_MILLIS = Duration.ofDays(7).toMillis();

  private List<String> topics = List.of();
  private long ttlMillis = Duration.ofHours(1).toMillis();

  private TokenEndpoint() {}

  static void handle(Exchange exchange) {
    new TokenEndpoint().answer(exchange);
  }

  private void answer(Exchange exchange) {
    Tokens tokens = new Tokens(exchange.services());
    tokens.checkIssuer(exchange.access());
    exchange.request().query().allow(List.of());
    byte[] body = exchange.request().body();
    Json.object("the body", body, 0, body.length, Json.skipNull(this::member));
    if (topics.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "the body names no topics; send {\"topics\":[\"users/42/#\"]}");
    }
    long expiresMillis = exchange.services().broker().clock().millis() + ttlMillis;
    String token = tokens.issue(exchange.access(), topics, expiresMillis);
    exchange.answer(
        Response.json(json -> {
          json.beginObject().name("token").value(token);
          json.name("expires_at").value(expiresMillis).endObject();
        }));
  }

  private boolean member(String name, JsonParser json) {
    switch (name) {
      case "topics" -> topics = Json.strings(name, json, MAX_TOPICS);
      case "ttl_ms" -> ttlMillis = Json.number(name, json, 1, MAX_TTL_MILLIS);
      default -> {
        return false;
      }
    }
    return true;
  }
}
