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

/** Reads a request's API key, which is its bearer token [RFC 6750]. Stateless. */
public final class ApiKey {
  private ApiKey() {}

  /**
   * Returns the principal that sends a request.
   *
   * @throws BlipException.Unauthenticated if its key is invalid, or missing where one is required
   */
  public static Principal principal(HttpRequest head, Query query, GatewayServices services) {
    Optional<String> key = of(head, query);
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

  /** Returns whether the request has a browser token in place of a key. */
  static boolean isToken(HttpRequest head, Query query) {
    return of(head, query).filter(Token::isToken).isPresent();
  }

  /**
   * Returns whether the request has a bearer token in a header. Unlike a cookie or a password, a
   * browser never adds one by itself, and a foreign page cannot send one.
   */
  public static boolean isInHeader(HttpHeaders headers) {
    return bearer(headers).isPresent();
  }

  /**
   * Returns the key from the header or, for reads where browsers cannot set one, from the query. A
   * header of another scheme belongs to a proxy, such as the Basic authentication of a site.
   */
  private static Optional<String> of(HttpRequest head, Query query) {
    Optional<String> key = bearer(head.headers());
    return key.isEmpty() && head.method().equals(HttpMethod.GET)
        ? query.text(Query.ACCESS_TOKEN)
        : key;
  }

  /** Returns the key in the Authorization header, if there is one. */
  public static Optional<String> bearer(HttpHeaders headers) {
    String[] parts = headers.get(HttpHeaderNames.AUTHORIZATION, "").trim().split(" +", 2);
    return parts.length == 2 && parts[0].equalsIgnoreCase("Bearer")
        ? Optional.of(Percent.headerText("Authorization", parts[1].trim()))
        : Optional.empty();
  }
}
