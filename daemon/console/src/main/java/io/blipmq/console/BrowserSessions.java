package io.blipmq.console;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.BannedLogins;
import io.blipmq.gateway.connection.auth.JwtLogins;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Secret;
import io.blipmq.gateway.connection.auth.TokenSecret;
import io.blipmq.gateway.http.Exchange;
import io.blipmq.gateway.http.Json;
import io.blipmq.gateway.http.LoginCookie;
import io.blipmq.gateway.http.Response;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The console's logins: a browser presents an API key, and gets a cookie. The cookie stands for the
 * key's principal while the key is valid, within the console's restrictions. It is not accepted as
 * an API key, because other protocols do not apply those restrictions. Sessions are lost when the
 * broker stops. Any thread.
 */
final class BrowserSessions implements Authenticator {
  private static final int RANDOM_BYTES = 24;
  private static final Duration LIFE = Duration.ofHours(12);

  /** The maximum number of sessions. A further one replaces the least recently used. */
  private static final int MAX_SESSIONS = 1_000;

  /** The maximum for one API key, so that it cannot displace the sessions of other keys. */
  private static final int MAX_SESSIONS_PER_KEY = 100;

  private final Authenticator keys;
  private final boolean readOnly;
  private final boolean payloads;
  private final LongSupplier nanos;
  private final SecureRandom random = new SecureRandom();

  private final Map<String, Session> sessions =
      new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Session> eldest) {
          return size() > MAX_SESSIONS;
        }
      };

  /** A session's principal, and its start on the monotonic clock. */
  private record Session(String principal, long begunNanos) {}

  BrowserSessions(Authenticator keys, boolean readOnly, boolean payloads, LongSupplier nanos) {
    this.nanos = nanos;
    this.keys = keys;
    this.readOnly = readOnly;
    this.payloads = payloads;
  }

  // ---- authentication

  @Override
  public boolean required() {
    return keys.required();
  }

  @Override
  public Optional<Principal> authenticate(String apiKey) {
    return keys.authenticate(apiKey);
  }

  @Override
  public Optional<Principal> loggedIn(String cookie) {
    return session(cookie)
        .flatMap(session -> keys.named(session.principal()))
        .map(this::restricted);
  }

  private synchronized Optional<Session> session(String cookie) {
    return Optional.ofNullable(sessions.get(cookie))
        .filter(session -> nanos.getAsLong() - session.begunNanos() < LIFE.toNanos());
  }

  private Principal restricted(Principal principal) {
    return readOnly || !payloads
        ? new Principal(principal.name(), principal.permissions(), !readOnly, payloads)
        : principal;
  }

  @Override
  public Principal anonymous() {
    return keys.anonymous();
  }

  @Override
  public BannedLogins bans() {
    return keys.bans();
  }

  @Override
  public JwtLogins jwts() {
    return keys.jwts();
  }

  @Override
  public Optional<TokenSecret> tokenSecret() {
    return keys.tokenSecret();
  }

  @Override
  public Optional<String> keyDigest(String name) {
    return keys.keyDigest(name);
  }

  @Override
  public List<Secret> secrets(String name) {
    return keys.secrets(name);
  }

  @Override
  public Optional<Principal> named(String name) {
    return keys.named(name);
  }

  // ---- endpoints

  /** Says whether a browser has logged in, and if not, whether it needs a key for that. */
  void current(Exchange exchange) {
    Optional<String> cookie = LoginCookie.of(exchange.request().headers());
    Optional<Principal> principal = cookie.flatMap(this::loggedIn);
    if (cookie.isPresent() && principal.isPresent()) {
      exchange.answer(welcome(cookie.get(), principal.get()));
    } else {
      exchange.answer(
          forgotten(
              exchange,
              Response.json(
                  HttpResponseStatus.OK,
                  Json.bytes(json ->
                      json.beginObject()
                          .name("key_required")
                          .value(keys.required())
                          .endObject()))));
    }
  }

  /**
   * Issues a cookie for the request's API key. A broker without keys accepts only local browsers.
   */
  void login(Exchange exchange) {
    if (!keys.required() && !exchange.isLocal()) {
      throw new BlipException.NotPermitted(
          "without API keys, the console is available only to browsers on the broker's"
              + " own machine; set auth.allowed_api_keys to use it from other machines");
    }
    Principal principal = exchange.access().principal();
    if (principal.isCertified()) {
      // The cookie would be valid on other ports, and after the certificate's revocation.
      throw new BlipException.NotPermitted(
          "a certificate cannot log in to the console; use an API key on another listener");
    }
    if (principal.isJwt()) {
      // The cookie would outlive the token.
      throw new BlipException.NotPermitted("a JWT cannot log in to the console; use an API key");
    }
    byte[] secret = new byte[RANDOM_BYTES];
    random.nextBytes(secret);
    String cookie = Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
    begin(cookie, principal.name());
    exchange.answer(
        welcome(cookie, restricted(principal))
            .with(
                HttpHeaderNames.SET_COOKIE,
                LoginCookie.set(exchange.request().headers(), cookie, LIFE)));
  }

  /** Begins the session that a cookie stands for. */
  synchronized void begin(String cookie, String principal) {
    List<String> own =
        sessions.entrySet().stream()
            .filter(each -> each.getValue().principal().equals(principal))
            .map(Map.Entry::getKey)
            .toList();
    if (own.size() >= MAX_SESSIONS_PER_KEY) {
      sessions.remove(own.getFirst());
    }
    sessions.put(cookie, new Session(principal, nanos.getAsLong()));
  }

  /** Returns the principal's name and permissions, and the token that the page must send. */
  private Response welcome(String cookie, Principal principal) {
    return Response.json(
        HttpResponseStatus.OK,
        Json.bytes(json -> {
          json.beginObject().name("key_required").value(keys.required());
          json.name("name").value(principal.name());
          json.name("manage").value(principal.permissions().mayManage());
          json.name("watch").value(principal.permissions().mayWatch());
          json.name("changes").value(principal.changes());
          json.name("token").value(LoginCookie.token(cookie)).endObject();
        }));
  }

  /** Ends the browser's session. */
  void logout(Exchange exchange) {
    LoginCookie.of(exchange.request().headers()).ifPresent(this::forget);
    exchange.answer(forgotten(exchange, Response.empty(HttpResponseStatus.NO_CONTENT)));
  }

  /** Ends a principal's sessions, because a new key could reuse its name. */
  synchronized void forget(Principal principal) {
    sessions.values().removeIf(session -> session.principal().equals(principal.name()));
  }

  private synchronized void forget(String cookie) {
    sessions.remove(cookie);
  }

  /**
   * Clears a dead cookie only on a broker without keys, where it would hide the anonymous login.
   * Elsewhere a late answer would clear the cookie of a login that another tab has made since.
   */
  private Response forgotten(Exchange exchange, Response response) {
    return keys.required()
        ? response
        : response.with(
            HttpHeaderNames.SET_COOKIE,
            LoginCookie.set(exchange.request().headers(), "", Duration.ZERO));
  }
}
