package io.blipmq.gateway.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which web pages may use this server: its own, and those of the allowed origins. Other
 * pages' requests are refused even if a browser sends them without a preflight, so that they cannot
 * write to an open broker on a developer's machine. Immutable.
 *
 * <p>Browsers mark cross-site requests with {@code Sec-Fetch-Site}, but only to local or TLS
 * servers, and not for a WebSocket. In the other cases, {@code Origin} decides. Programs other than
 * browsers send neither header or, like Paho, a made-up {@code Origin}.
 *
 * <p>A proxy may replace {@code Host}, which makes the server's own pages look foreign. They are
 * then recognized by {@code X-Forwarded-Host} or the console's token. A foreign page could send
 * those headers only after a preflight, which is refused. A WebSocket can carry neither. If it
 * requires a key, which no browser adds by itself, its origin matters only if origins are
 * configured.
 *
 * <p>A browser does add its certificate by itself. Where that is the login, only origins that are
 * listed by name count, and a link from a foreign page is refused too.
 */
final class Cors {
  private static final String ANY = "*";
  private static final String EXPOSED = "Retry-After, WWW-Authenticate";
  private static final String MAX_AGE_SECONDS = "600";

  private final List<String> origins;
  private final boolean certified;

  /** Creates the rules for a connection; {@code certified} if its certificate is its login. */
  Cors(List<String> origins, boolean certified) {
    this.origins = certified ? origins.stream().filter(one -> !one.equals(ANY)).toList() : origins;
    this.certified = certified;
  }

  /**
   * Returns whether a request is allowed.
   *
   * @param keyedWebSocket whether it opens a WebSocket that requires a key
   */
  boolean permits(HttpRequest request, boolean keyedWebSocket) {
    HttpHeaders headers = request.headers();
    String origin = headers.get(HttpHeaderNames.ORIGIN);
    if (allows(origin)) {
      return true;
    }
    String site = headers.get("sec-fetch-site");
    if (site == null) {
      return origin == null
          || isOwn(origin, headers.get(HttpHeaderNames.HOST))
          || isOwn(origin, headers.get("x-forwarded-host"))
          || headers.contains(LoginCookie.TOKEN)
          || (keyedWebSocket && origins.isEmpty());
    }
    return site.equals("same-origin")
        || site.equals("none")
        || (!certified && isNavigation(request));
  }

  private boolean allows(@Nullable String origin) {
    return origins.contains(ANY) || (origin != null && origins.contains(origin));
  }

  /**
   * Returns whether the origin has the request's host. The scheme is ignored, because Paho sends
   * https for http.
   */
  private static boolean isOwn(String origin, @Nullable String host) {
    return host != null
        && (origin.equalsIgnoreCase("http://" + host)
            || origin.equalsIgnoreCase("https://" + host));
  }

  /** Whether the user is following a link, so that the linking page cannot see the response. */
  private static boolean isNavigation(HttpRequest request) {
    return request.method().equals(HttpMethod.GET)
        && "navigate".equals(request.headers().get("sec-fetch-mode"))
        && "document".equals(request.headers().get("sec-fetch-dest"));
  }

  /** Adds the headers that let the requesting page read the response. */
  void mark(HttpHeaders request, HttpHeaders response) {
    if (origins.isEmpty()) {
      return;
    }
    response.add(HttpHeaderNames.VARY, HttpHeaderNames.ORIGIN);
    String origin = request.get(HttpHeaderNames.ORIGIN);
    if (origin != null && allows(origin)) {
      response.set(
          HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origins.contains(ANY) ? ANY : origin);
      response.set(HttpHeaderNames.ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED);
    }
  }

  /** Adds the headers of the response to a preflight request. */
  void preflight(HttpHeaders request, HttpHeaders response, String methods) {
    String headers = request.get(HttpHeaderNames.ACCESS_CONTROL_REQUEST_HEADERS);
    if (request.contains(HttpHeaderNames.ORIGIN)
        && request.contains(HttpHeaderNames.ACCESS_CONTROL_REQUEST_METHOD)) {
      response.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, methods);
      response.set(HttpHeaderNames.ACCESS_CONTROL_MAX_AGE, MAX_AGE_SECONDS);
      if (headers != null) {
        response.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, headers);
      }
    }
  }
}
