package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.auth.Token;
import io.blipmq.gateway.connection.token.Tokens;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** Reads a request's API key, which is its bearer token [RFC 6750]. Stateless. */
public final class ApiKey {
  private static final String BEARER = "Bearer ";

  private ApiKey() {}

  /**
   * Returns the principal that sends a request, without waiting.
   *
   * @throws BlipException.Unauthenticated if its key is invalid, or missing where one is required
   * @throws BlipException.SigningKeyUnavailable if the signing key of its JWT is not known yet
   * @throws BlipException.NotPermitted if it is banned
   */
  public static Principal principal(HttpRequest head, Query query, GatewayServices services) {
    Principal principal = now(login(of(head, query), services));
    services.authenticator().bans().check(principal);
    return principal;
  }

  /** Returns the result of a login, or throws as {@link #principal} does. */
  public static Principal now(CompletableFuture<Principal> login) {
    if (login.state() == Future.State.SUCCESS) {
      return login.resultNow();
    }
    throw login.isDone() && login.exceptionNow() instanceof BlipException refusal
        ? refusal
        : new BlipException.SigningKeyUnavailable("the token was not checked in time; try again");
  }

  /** Like {@link #principal}, but the result for a JWT may fail, or wait for its signing key. */
  static CompletableFuture<Principal> login(Optional<String> key, GatewayServices services) {
    return key.filter(services::isJwt)
        .map(services::verifyJwt)
        .orElseGet(() -> CompletableFuture.completedFuture(owner(key, services)));
  }

  private static Principal owner(Optional<String> key, GatewayServices services) {
    if (key.isEmpty()) {
      if (services.authenticator().required()) {
        throw new BlipException.Unauthenticated(
            "this server requires an API key; send Authorization: Bearer KEY");
      }
      return services.authenticator().anonymous();
    }
    if (Token.isToken(key.get())) {
      return new Tokens(services).verify(key.get());
    }
    return services
        .authenticate(key.get())
        .orElseThrow(() -> new BlipException.Unauthenticated("invalid API key"));
  }

  /**
   * Returns whether the request has a bearer token in a header. Unlike a cookie or a password, a
   * browser never adds one by itself, and a foreign page cannot send one.
   */
  public static boolean isInHeader(HttpHeaders headers) {
    return isBearer(authorization(headers));
  }

  /**
   * Returns the key from the header or, for reads where browsers cannot set one, from the query. A
   * header of another scheme belongs to a proxy, such as the Basic authentication of a site.
   */
  static Optional<String> of(HttpRequest head, Query query) {
    Optional<String> key = bearer(head.headers());
    return key.isEmpty() && head.method().equals(HttpMethod.GET)
        ? query.text(Query.ACCESS_TOKEN)
        : key;
  }

  /** Returns the key in the Authorization header, if there is one. */
  public static Optional<String> bearer(HttpHeaders headers) {
    String value = authorization(headers);
    return isBearer(value)
        ? Optional.of(Percent.headerText("Authorization", value.substring(BEARER.length()).trim()))
        : Optional.empty();
  }

  private static String authorization(HttpHeaders headers) {
    return headers.get(HttpHeaderNames.AUTHORIZATION, "").trim();
  }

  private static boolean isBearer(String value) {
    return value.regionMatches(true, 0, BEARER, 0, BEARER.length());
  }
}
