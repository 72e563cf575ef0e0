package io.blipmq.spring;

import io.blipmq.api.TokenSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/**
 * The details needed to connect to the broker. A bean of this type replaces the properties {@code
 * blipmq.url}, {@code blipmq.api-key}, {@code blipmq.token-file} and {@code blipmq.ssl.*}.
 * Implementations must be thread-safe.
 */
public interface BlipConnectionDetails extends ConnectionDetails {
  /** Returns the broker's address, in the form of {@link BlipProperties#url}. */
  String url();

  /** Returns the API key, or null if the broker needs none. */
  default @Nullable String apiKey() {
    return null;
  }

  /** Returns the source of tokens, which takes precedence over the API key, or null. */
  default @Nullable TokenSource tokenSource() {
    return null;
  }

  /**
   * Returns the SSL bundle for TLS, or null if the address alone decides whether TLS is used. This
   * method is called for each new connection, so it can return renewed certificates.
   */
  default @Nullable SslBundle sslBundle() {
    return null;
  }
}
