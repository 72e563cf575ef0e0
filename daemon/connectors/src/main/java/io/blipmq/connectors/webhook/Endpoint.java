package io.blipmq.connectors.webhook;

import io.blipmq.api.BlipException;
import io.blipmq.api.TlsOptions;
import io.blipmq.api.internal.HostPort;
import java.net.IDN;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The destination of a webhook and the options for its requests. Immutable.
 *
 * @param url an {@code https://} or {@code http://} URL
 * @param keys the signing keys; each request carries one signature per key. Use two while the
 *     receiver rotates its key, or none to send unsigned requests.
 * @param headers additional headers for each request, such as {@code authorization}; they override
 *     the webhook's {@code user-agent} and the message's {@code content-type}
 * @param concurrency the maximum number of concurrent requests, at least 1
 * @param timeout the time allowed for one request, not counting an upload that advances
 * @param allowPrivate whether the host may resolve to a private, loopback or link-local address
 * @param tls the trusted certificates and the client certificate for {@code https}
 */
public record Endpoint(
    URI url,
    List<SigningKey> keys,
    Map<String, String> headers,
    int concurrency,
    Duration timeout,
    boolean allowPrivate,
    TlsOptions tls) {

  /** The headers that the webhook sets itself. */
  private static final List<String> RESERVED_HEADERS =
      List.of("host", "content-length", "transfer-encoding", "connection", "expect");

  public Endpoint {
    keys = List.copyOf(keys);
    headers = Map.copyOf(headers);
    String scheme = String.valueOf(url.getScheme()).toLowerCase(Locale.ROOT);
    if (!List.of("https", "http").contains(scheme) || url.getRawAuthority() == null) {
      throw new BlipException.InvalidRequest(
          "a webhook's URL must be https://host/path, or http://host/path on a trusted network");
    }
    if (url.getRawAuthority().contains("@") || url.getRawFragment() != null) {
      throw new BlipException.InvalidRequest(
          "a webhook's URL must not have a user or a fragment; put credentials in the"
              + " authorization header");
    }
    var ignored = authority(url);
    if (scheme.equals("http") && !tls.equals(TlsOptions.defaults())) {
      throw new BlipException.InvalidRequest("a webhook with TLS files needs an https:// URL");
    }
    if (concurrency < 1) {
      throw new BlipException.InvalidRequest("concurrency is " + concurrency + "; use 1 or more");
    }
    if (timeout.isNegative() || timeout.toMillis() == 0) {
      throw new BlipException.InvalidRequest("a webhook's timeout must be at least 1 ms");
    }
    headers.forEach(Endpoint::check);
  }

  /**
   * Returns an endpoint whose requests are signed with the given key. Defaults: 8 concurrent
   * requests, a timeout of 15 seconds, and public addresses only.
   */
  public static Endpoint of(URI url, SigningKey key) {
    return new Endpoint(
        url, List.of(key), Map.of(), 8, Duration.ofSeconds(15), false, TlsOptions.defaults());
  }

  /** Sets the additional headers for each request, replacing any set before. */
  public Endpoint withHeaders(Map<String, String> headers) {
    return new Endpoint(url, keys, headers, concurrency, timeout, allowPrivate, tls);
  }

  /** Sets the maximum number of concurrent requests. Must be at least 1. */
  public Endpoint withConcurrency(int requests) {
    return new Endpoint(url, keys, headers, requests, timeout, allowPrivate, tls);
  }

  /**
   * Sets the time allowed for one request, not counting an upload that advances. Must be at least
   * one millisecond.
   */
  public Endpoint withTimeout(Duration timeout) {
    return new Endpoint(url, keys, headers, concurrency, timeout, allowPrivate, tls);
  }

  /** Allows the host to resolve to a private, loopback or link-local address. */
  public Endpoint withPrivateAddresses() {
    return new Endpoint(url, keys, headers, concurrency, timeout, true, tls);
  }

  /** Sets the trusted certificates and the client certificate. Requires an {@code https} URL. */
  public Endpoint withTls(TlsOptions tls) {
    return new Endpoint(url, keys, headers, concurrency, timeout, allowPrivate, tls);
  }

  /**
   * Returns whether the URL alone shows that no request can be sent: its host is {@code localhost}
   * or a private IP address, and private addresses are not allowed. Does not look up names.
   */
  public boolean isForbidden() {
    return !allowPrivate
        && PublicAddresses.isPlainlyPrivate(authority(url).withoutPort().toString());
  }

  private static void check(String name, String value) {
    String lower = name.toLowerCase(Locale.ROOT);
    boolean taken = RESERVED_HEADERS.contains(lower) || lower.startsWith("webhook-");
    if (taken || !HttpText.isName(name) || !HttpText.isValue(value)) {
      throw new BlipException.InvalidRequest(
          "a webhook can't send the header "
              + (HttpText.isName(name) ? name : "with an invalid name")
              + (taken ? "; the webhook sets it automatically" : "; use visible ASCII characters"));
    }
  }

  /**
   * Returns the host and port of a URL, in ASCII. {@link URI} cannot parse a host name that
   * contains an underscore, as in Docker Compose, or non-ASCII letters.
   */
  static HostPort authority(URI url) {
    Optional<HostPort> read = Optional.empty();
    String[] parts = url.getRawAuthority().replaceFirst(":$", "").split("(?=:)", 2);
    try {
      read = HostPort.parse(IDN.toASCII(parts[0]) + (parts.length > 1 ? parts[1] : ""));
    } catch (IllegalArgumentException e) {
      // A label of the name is empty or too long.
    }
    return read.orElseThrow(() ->
        new BlipException.InvalidRequest(
            "a webhook's URL must have a host name or an address, and optionally a port up to"
                + " 65535"));
  }

  boolean isEncrypted() {
    return "https".equalsIgnoreCase(url.getScheme());
  }

  int port() {
    return authority(url).port().orElse(isEncrypted() ? 443 : 80);
  }

  /** Returns the host, without the brackets of an IPv6 address. */
  String host() {
    return authority(url).host();
  }

  /**
   * Returns the scheme, host and port. The path and query are omitted because they may contain a
   * secret.
   */
  @Override
  public String toString() {
    return url.getScheme() + "://" + url.getRawAuthority();
  }
}
