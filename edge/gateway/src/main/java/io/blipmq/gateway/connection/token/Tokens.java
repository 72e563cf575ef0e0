package io.blipmq.gateway.connection.token;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.core.Broker;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.BrokerSecret;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Token;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Issues and verifies browser tokens with the keys of one listener. Stores nothing. Any thread. */
public record Tokens(GatewayServices services) {
  public static final int MAX_TOPICS = 32;
  public static final Duration MAX_TTL = Duration.ofDays(7);

  /** The issuer's name if a program has embedded the broker. No key or user can have it. */
  private static final String PROGRAM = "embedded:program";

  /** A principal that can issue tokens; an anonymous one has an empty digest. */
  private record Issuer(Permissions permissions, String keyDigest) {}

  /** Throws {@link BlipException.NotPermitted} unless the client may issue tokens at all. */
  public void checkIssuer(Access access) {
    access.refuseToken("issue tokens");
    Principal principal = access.principal();
    if (!principal.payloads() || principal.permissions().subscribe().isEmpty()) {
      throw mayNotIssue(principal);
    }
  }

  private static BlipException mayNotIssue(Principal principal) {
    return new BlipException.NotPermitted(
        principal.name() + " may not issue tokens; use an API key that may read the topics");
  }

  /**
   * Returns a token for reading topics or patterns.
   *
   * @throws BlipException.NotPermitted if the client may not read one of them itself
   */
  public String issue(Access access, List<String> topics, long expiresMillis) {
    checkIssuer(access);
    checkTopics(topics);
    topics.forEach(access::subscribe);
    String name = access.principal().name();
    Issuer issuer = issuer(name).orElseThrow(() -> mayNotIssue(access.principal()));
    return sign(services.broker(), new Token(name, expiresMillis, topics), issuer.keyDigest());
  }

  /** Like {@link #issue(Access, List, long)}, for a lifetime from now. */
  public String issue(Access access, List<String> topics, Duration ttl) {
    return issue(access, topics, expiry(services.broker(), ttl));
  }

  /** Returns a token for the program that embeds the broker, which needs no key. */
  public static String issueAsProgram(Broker broker, List<String> topics, Duration ttl) {
    checkTopics(topics);
    return sign(broker, new Token(PROGRAM, expiry(broker, ttl), topics), "");
  }

  private static void checkTopics(List<String> topics) {
    if (topics.isEmpty() || topics.size() > MAX_TOPICS) {
      throw new BlipException.InvalidRequest(
          "a token for "
              + topics.size()
              + " topics; name 1 to "
              + MAX_TOPICS
              + " topics or patterns");
    }
    for (String topic : topics) {
      if (TopicName.checkPattern(topic).startsWith("$")) {
        throw new BlipException.InvalidRequest(
            "a token cannot read " + topic + "; name topics that do not begin with $");
      }
    }
  }

  private static long expiry(Broker broker, Duration ttl) {
    if (ttl.compareTo(Duration.ofMillis(1)) < 0 || ttl.compareTo(MAX_TTL) > 0) {
      throw new BlipException.InvalidRequest(
          "a token's lifetime of " + ttl + "; use 1 millisecond to " + MAX_TTL.toDays() + " days");
    }
    return broker.clock().millis() + ttl.toMillis();
  }

  private static String sign(Broker broker, Token token, String keyDigest) {
    String text = token.sign(BrokerSecret.of(broker), keyDigest);
    if (text.length() > Token.MAX_LENGTH) {
      throw new BlipException.InvalidRequest(
          "the token would have %d characters, and the limit is %d; name fewer topics, or use a pattern"
              .formatted(text.length(), Token.MAX_LENGTH));
    }
    return text;
  }

  /**
   * Returns the principal of a token's holder. It has the issuer's name, so revoking the key closes
   * its connections.
   *
   * @throws BlipException.Unauthenticated if the token is invalid or has expired
   */
  public Principal verify(String text) {
    Token token = Token.parse(text).orElseThrow(this::invalid);
    Issuer issuer =
        issuer(token.issuer())
            .filter(found -> token.isSignedAs(text, secret(), found.keyDigest()))
            .orElseThrow(this::invalid);
    if (services.broker().clock().millis() >= token.expiresMillis()) {
      throw refused("the token expired at " + Instant.ofEpochMilli(token.expiresMillis()));
    }
    if (!token.topics().stream().allMatch(issuer.permissions()::maySubscribe)) {
      throw refused("the token's API key may no longer read its topics");
    }
    Permissions reading = Permissions.of(List.of(), token.topics(), false);
    return new Principal(token.issuer(), reading, false, true, token.expiresMillis());
  }

  private Optional<Issuer> issuer(String name) {
    if (name.equals(PROGRAM)) {
      return Optional.of(new Issuer(Permissions.ALL, ""));
    }
    Authenticator keys = services.authenticator();
    if (!keys.required() && keys.anonymous().name().equals(name)) {
      return Optional.of(new Issuer(keys.anonymous().permissions(), ""));
    }
    return keys.keyDigest(name)
        .flatMap(digest -> keys.named(name).map(key -> new Issuer(key.permissions(), digest)));
  }

  private byte[] secret() {
    return BrokerSecret.of(services.broker());
  }

  private BlipException invalid() {
    services.stats().countAuthenticationFailure();
    return refused("the token was altered, comes from another broker, or its API key was revoked");
  }

  private static BlipException refused(String reason) {
    return new BlipException.Unauthenticated(reason + "; request a new token");
  }
}
