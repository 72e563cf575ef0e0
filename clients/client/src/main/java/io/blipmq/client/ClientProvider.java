package io.blipmq.client;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.spi.BrokerProvider;
import java.util.Optional;

/** Implements {@link BlipMQ#connect(ConnectOptions)} for {@link java.util.ServiceLoader}. */
public final class ClientProvider implements BrokerProvider {
  /** Called by the service loader. */
  public ClientProvider() {}

  @Override
  public Optional<BlipMQ> connect(ConnectOptions options) {
    return Optional.of(RemoteBroker.connect(options, ClientConfig.defaults()));
  }
}
