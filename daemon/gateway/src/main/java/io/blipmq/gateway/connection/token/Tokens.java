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
import io.blipmq.gateway.connection.auth.TokenSecret;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Issues and verifies browser tokens with the keys of one listener. Stores nothing. Any thread. */
public record Tokens(GatewayServices services) {
  public static final int MAX_TOPICS = 32;
  public static final Duration MAX_TTL = Duration.ofDays(7);

  /**
   * How far the clock of another broker may be ahead when it issues a token for the longest time.
   */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

  /** The issuer's name if a program has embedded the broker. No key or user can have it. */
  private static final String PROGRAM = "embedded:program";

  /** A principal that can issue tokens; an anonymous one has an empty digest. */
  private record Issuer(Permissions permissions, String keyDigest) {
    boolean hasKey() {
      return !keyDigest.isEmpty();
    }
  }

  /** Throws {@link BlipException.NotPermitted} unless the client may issue tokens at all. */
  public void checkIssuer(Access access) {
    access.refuseToken("issue tokens");
    Principal principal = access.principal();
    // A token would outlive the revocation of a certificate.
    if (principal.isCertified()
        || !principal.payloads()
        || principal.permissions().subscribe().isEmpty()) {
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
    Token token = new Token(name, expiresMillis, topics);
    Optional<TokenSecret> shared = services.authenticator().tokenSecret();
    return checkLength(
        shared.isPresent() && issuer.hasKey()
            ? token.signShared(shared.get(), issuer.keyDigest())
            : token.sign(secret(), issuer.keyDigest()));
  }

  /** Like {@link #issue(Access, List, long)}, for a lifetime from now. */
  public String issue(Access access, List<String> topics, Duration ttl) {
    return issue(access, topics, expiry(services.broker(), ttl));
  }

  /** Returns a token for the program that embeds the broker, which needs no key. */
  public static String issueAsProgram(Broker broker, List<String> topics, Duration ttl) {
    checkTopics(topics);
    return checkLength(
        new Token(PROGRAM, expiry(broker, ttl), topics).sign(BrokerSecret.of(broker), ""));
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

  private static String checkLength(String text) {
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
    Issuer issuer = Token.isShared(text) ? verifyShared(token, text) : verifyOwn(token, text);
    if (services.broker().clock().millis() >= token.expiresMillis()) {
      throw refused("the token expired at " + Instant.ofEpochMilli(token.expiresMillis()));
    }
    if (!token.topics().stream().allMatch(issuer.permissions()::maySubscribe)) {
      throw refused("the token's API key may no longer read its topics");
    }
    Permissions reading = Permissions.reading(token.topics());
    return new Principal(token.issuer(), reading, false, true, token.expiresMillis());
  }

  private Issuer verifyOwn(Token token, String text) {
    return issuer(token.issuer())
        .filter(found -> token.isSignedAs(text, secret(), found.keyDigest()))
        .orElseThrow(this::invalid);
  }

  /** Another broker may have signed this token, so the rules for issuing one apply again. */
  private Issuer verifyShared(Token token, String text) {
    TokenSecret secret =
        services
            .authenticator()
            .tokenSecret()
            .orElseThrow(() ->
                invalid("the token is for several brokers, but this one has no auth.token_secret"));
    Issuer issuer =
        issuer(token.issuer())
            .filter(found -> found.hasKey() && token.isSharedAs(text, secret, found.keyDigest()))
            .orElseThrow(() ->
                invalid(
                    "the token was altered, or this broker lacks its API key or has"
                        + " another auth.token_secret"));
    if (token.expiresMillis() > expiry(services.broker(), MAX_TTL) + MAX_CLOCK_SKEW.toMillis()) {
      throw refused(
          "the token lasts more than " + MAX_TTL.toDays() + " days by this broker's clock");
    }
    try {
      checkTopics(token.topics());
    } catch (BlipException e) {
      throw refused("the token's topics are not valid: " + e.getMessage());
    }
    return issuer;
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
    return invalid("the token was altered, comes from another broker, or its API key was revoked");
  }

  private BlipException invalid(String reason) {
    services.stats().countAuthenticationFailure();
    return refused(reason);
  }

  private static BlipException refused(String reason) {
    return new BlipException.Unauthenticated(reason + "; request a new token");
  }
}
