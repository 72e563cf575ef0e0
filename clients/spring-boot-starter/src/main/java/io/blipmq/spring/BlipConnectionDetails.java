package io.blipmq.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.ssl.SslBundle;

/**
 * Says how to reach the broker. A bean of this type replaces the properties {@code blipmq.url},
 * {@code blipmq.api-key} and {@code blipmq.ssl.*}. Called from any thread.
 */
public interface BlipConnectionDetails extends ConnectionDetails {
  /** Returns the broker's address, in the form of {@link BlipProperties#url}. */
  String url();

  /** Returns the API key, or null if the broker needs none. */
  default @Nullable String apiKey() {
    return null;
  }

  /**
   * Returns the keys for TLS, or null to go by the address. It is called again for each connection,
   * so it can return renewed certificates.
   */
  default @Nullable SslBundle sslBundle() {
    return null;
  }
}
