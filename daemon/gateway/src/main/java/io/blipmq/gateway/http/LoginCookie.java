package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.connection.auth.Principal;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The cookie that identifies a browser's console login; its value grants nothing else. A browser
 * sends it with every request, including forged ones. So a request that changes something also
 * needs the cookie's {@link #token} in a header. Only the page that logged in knows the token,
 * since scripts cannot read the cookie. Stateless.
 */
public final class LoginCookie {
  private static final String NAME = "blipmq";
  static final String TOKEN = "X-CSRF-Token";

  private LoginCookie() {}

  /** Returns the cookie's value, if the request has it. */
  public static Optional<String> of(HttpHeaders headers) {
    String cookies = headers.get(HttpHeaderNames.COOKIE);
    if (cookies == null) {
      return Optional.empty();
    }
    String name = name(headers);
    return ServerCookieDecoder.LAX.decode(cookies).stream()
        .filter(cookie -> cookie.name().equals(name))
        .map(Cookie::value)
        .findFirst();
  }

  /** Returns the cookie's value, unless the request has an API key or a token, which wins. */
  static Optional<String> used(HttpRequest head, Query query) {
    boolean hasKey = ApiKey.isInHeader(head.headers()) || ApiKey.of(head, query).isPresent();
    return hasKey ? Optional.empty() : of(head.headers());
  }

  /** Browsers share cookies between the ports of a host, so the port is in the name. */
  private static String name(HttpHeaders headers) {
    String host = headers.get(HttpHeaderNames.HOST, "");
    int colon = host.lastIndexOf(':');
    return colon > host.lastIndexOf(']') ? NAME + "-" + host.substring(colon + 1) : NAME;
  }

  /** Returns the value of the {@code Set-Cookie} header for a login request. */
  public static String set(HttpHeaders request, String value, Duration life) {
    boolean encrypted = request.get(HttpHeaderNames.ORIGIN, "").startsWith("https:");
    return name(request)
        + "="
        + value
        + "; Path=/; HttpOnly; SameSite=Strict; Max-Age="
        + life.toSeconds()
        + (encrypted ? "; Secure" : "");
  }

  /** Returns the value that changing requests must send in the header {@code X-CSRF-Token}. */
  public static String token(String value) {
    try {
      byte[] digest =
          MessageDigest.getInstance("SHA-256").digest(value.getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(digest);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  /**
   * Checks a changing request against forgery, and against a read-only login.
   *
   * @throws BlipException.NotPermitted if its token is missing or wrong, or it may not change
   *     anything
   */
  static void check(HttpRequest head, String value, Principal principal) {
    if (head.method().equals(HttpMethod.GET) || head.method().equals(HttpMethod.HEAD)) {
      return;
    }
    if (!token(value).equals(head.headers().get(TOKEN))) {
      throw new BlipException.NotPermitted(
          "a request with a login cookie needs the token from POST /console/login in the"
              + " header "
              + TOKEN);
    }
    if (!principal.changes()) {
      throw new BlipException.NotPermitted(
          "the console is read-only (console.read_only); use the command line to make changes");
    }
  }
}
