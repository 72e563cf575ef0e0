package io.blipmq.bench;

import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.testkit.Configs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Optional;

/** The real broker with its real gateway, in this process, in memory. */
final class BenchedBroker implements AutoCloseable {
  static final int LARGEST_MESSAGE = 1 << 20;

  private final Broker broker =
      Broker.open(
          Configs.with(BrokerConfig.defaults(256 << 20), "maxMessageBytes", LARGEST_MESSAGE),
          Optional.empty(),
          Environment.system());
  private final Gateway gateway;

  BenchedBroker() throws IOException {
    var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    gateway =
        Gateway.start(GatewayConfig.on(anyPort).withEventLoops(1), broker, Authenticator.OPEN);
  }

  URI uri(String scheme) {
    return URI.create(scheme + "://127.0.0.1:" + gateway.port());
  }

  /** How many it has. */
  long topics() {
    return broker.stats().topics();
  }

  @Override
  public void close() {
    gateway.close();
    broker.close();
  }
}
