package io.blipmq.api.spi;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.EmbeddedOptions;
import java.util.Optional;

/**
 * Provides an implementation of {@link BlipMQ}. Providers are found with {@link
 * java.util.ServiceLoader}, and return empty from the methods that they do not support.
 */
public interface BrokerProvider {
  /** Opens an embedded broker, or returns empty if this provider does not support that. */
  default Optional<BlipMQ> open(EmbeddedOptions options) {
    return Optional.empty();
  }

  /** Opens an embedded broker, or returns empty if this provider does not support the settings. */
  default Optional<BlipMQ> open(EmbeddedOptions options, BrokerSettings settings) {
    return Optional.empty();
  }

  /**
   * Connects to a remote broker, or returns empty if this provider does not support the address.
   */
  default Optional<BlipMQ> connect(ConnectOptions options) {
    return Optional.empty();
  }
}
