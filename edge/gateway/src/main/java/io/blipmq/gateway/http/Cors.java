package io.blipmq.gateway.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which web pages may use this server: the server's own and those of the allowed origins. Requests
 * of others are refused, even where a browser would send them without asking first: an open broker
 * on a developer's machine is not for every page to write to. Immutable.
 *
 * <p>Browsers say by {@code Sec-Fetch-Site} whether a page is of another site, but only to servers
 * on their own machine or with TLS, and not with a WebSocket; then {@code Origin} tells. Programs
 * that are no browsers send neither, or like Paho their own idea of it.
 *
 * <p>A proxy may replace {@code Host}, so that the server's own pages look foreign. They are known
 * by a header that a browser lets a foreign page send only after a preflight, which is refused:
 * {@code X-Forwarded-Host}, or the console's token. A WebSocket can carry neither. Where it needs a
 * key, which no browser adds by itself, its origin matters only if origins are configured.
 */
final class Cors {
  private static final String ANY = "*";
  private static final String EXPOSED = "Retry-After, WWW-Authenticate";
  private static final String MAX_AGE_SECONDS = "600";

  private final List<String> origins;

  Cors(List<String> origins) {
    this.origins = origins;
  }

  /**
   * Whether a request may be done.
   *
   * @param keyedWebSocket whether it opens a WebSocket on which nothing is possible without a key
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
    return site.equals("same-origin") || site.equals("none") || isNavigation(request);
  }

  private boolean allows(@Nullable String origin) {
    return origins.contains(ANY) || (origin != null && origins.contains(origin));
  }

  /** Whether a page comes from where the request went to. Paho says https where it is http. */
  private static boolean isOwn(String origin, @Nullable String host) {
    return host != null
        && (origin.equalsIgnoreCase("http://" + host)
            || origin.equalsIgnoreCase("https://" + host));
  }

  /** Whether somebody follows a link: the page that has it does not see the answer. */
  private static boolean isNavigation(HttpRequest request) {
    return request.method().equals(HttpMethod.GET)
        && "navigate".equals(request.headers().get("sec-fetch-mode"))
        && "document".equals(request.headers().get("sec-fetch-dest"));
  }

  /** Tells the browser that its page may see the answer. */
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

  /** Answers a browser that asks before its page does something. */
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
