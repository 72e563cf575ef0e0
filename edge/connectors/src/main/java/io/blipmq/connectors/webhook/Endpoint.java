package io.blipmq.connectors.webhook;

import io.blipmq.api.BlipException;
import io.blipmq.api.TlsOptions;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Where a webhook's messages go, and how. Immutable.
 *
 * @param url {@code https://…} or {@code http://…}
 * @param keys each message has a signature of each: two while the receiver changes from one to the
 *     other; none sends without a signature
 * @param headers sent with each request, for example {@code authorization}; they replace the
 *     webhook's own {@code user-agent} and the message's {@code content-type}
 * @param concurrency the most requests at a time, from 1
 * @param timeout how long a request may take in all
 * @param allowPrivate whether the host may have a private, loopback or link-local address
 * @param tls for {@code https}: whom to trust, and a client certificate
 */
public record Endpoint(
    URI url,
    List<SigningKey> keys,
    Map<String, String> headers,
    int concurrency,
    Duration timeout,
    boolean allowPrivate,
    TlsOptions tls) {

  /** Those that the webhook sets itself. */
  private static final List<String> OWN =
      List.of("host", "content-length", "transfer-encoding", "connection", "expect");

  public Endpoint {
    keys = List.copyOf(keys);
    headers = Map.copyOf(headers);
    String scheme = String.valueOf(url.getScheme()).toLowerCase(Locale.ROOT);
    if (!List.of("https", "http").contains(scheme) || url.getRawAuthority() == null) {
      throw new BlipException.InvalidRequest(
          "a webhook's URL is https://host/path, or http://host/path where nobody listens in");
    }
    if (url.getRawAuthority().contains("@") || url.getRawFragment() != null) {
      throw new BlipException.InvalidRequest(
          "a webhook's URL has no user and no fragment; put credentials into the header"
              + " authorization");
    }
    var ignored = Authority.of(url);
    if (scheme.equals("http") && !tls.equals(TlsOptions.defaults())) {
      throw new BlipException.InvalidRequest("a webhook with files for TLS needs an https:// URL");
    }
    if (concurrency < 1) {
      throw new BlipException.InvalidRequest("concurrency is " + concurrency + "; use 1 or more");
    }
    if (timeout.isNegative() || timeout.toMillis() == 0) {
      throw new BlipException.InvalidRequest("a webhook's timeout is more than zero");
    }
    headers.forEach(Endpoint::check);
  }

  /** Signed with that key; 8 requests at a time, each for 15 seconds, to public addresses only. */
  public static Endpoint of(URI url, SigningKey key) {
    return new Endpoint(
        url, List.of(key), Map.of(), 8, Duration.ofSeconds(15), false, TlsOptions.defaults());
  }

  public Endpoint withHeaders(Map<String, String> headers) {
    return new Endpoint(url, keys, headers, concurrency, timeout, allowPrivate, tls);
  }

  public Endpoint withConcurrency(int requests) {
    return new Endpoint(url, keys, headers, requests, timeout, allowPrivate, tls);
  }

  public Endpoint withTimeout(Duration timeout) {
    return new Endpoint(url, keys, headers, concurrency, timeout, allowPrivate, tls);
  }

  /** May have a private, loopback or link-local address too. */
  public Endpoint withPrivateAddresses() {
    return new Endpoint(url, keys, headers, concurrency, timeout, true, tls);
  }

  public Endpoint withTls(TlsOptions tls) {
    return new Endpoint(url, keys, headers, concurrency, timeout, allowPrivate, tls);
  }

  private static void check(String name, String value) {
    String lower = name.toLowerCase(Locale.ROOT);
    boolean taken = OWN.contains(lower) || lower.startsWith("webhook-");
    if (taken || !HttpText.isName(name) || !HttpText.isValue(value)) {
      throw new BlipException.InvalidRequest(
          "a webhook can't send the header "
              + (HttpText.isName(name) ? name : "of that name")
              + (taken ? "; it sets that itself" : "; use visible ASCII characters"));
    }
  }

  boolean isEncrypted() {
    return "https".equalsIgnoreCase(url.getScheme());
  }

  int port() {
    return Authority.of(url).port().orElse(isEncrypted() ? 443 : 80);
  }

  /** Without the brackets of an IPv6 address. */
  String host() {
    String host = Authority.of(url).host();
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  /** Without the path and the query, which may hold a secret. */
  @Override
  public String toString() {
    return url.getScheme() + "://" + url.getRawAuthority();
  }
}
