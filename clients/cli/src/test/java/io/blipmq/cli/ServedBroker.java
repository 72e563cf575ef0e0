package io.blipmq.cli;

import io.blipmq.api.BlipMQ;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.auth.Authenticator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;

/** A broker with a gateway on a free port, in this process, and runs of the command against it. */
public final class ServedBroker implements AutoCloseable {
  private final Broker broker =
      Broker.open(BrokerConfig.defaults(64 << 20), Optional.empty(), Environment.system());
  private final Authenticator authenticator;
  private Gateway gateway;
  private final int port;

  public ServedBroker() {
    this(Authenticator.OPEN);
  }

  ServedBroker(Authenticator authenticator) {
    this.authenticator = authenticator;
    gateway = listen(0);
    port = gateway.port();
  }

  long deniedRequests() {
    return gateway.stats().notPermitted();
  }

  /** Cuts all connections, and refuses new ones. The broker keeps its messages. */
  void stopListening() {
    gateway.close();
  }

  void listenAgain() {
    gateway = listen(port);
  }

  private Gateway listen(int wanted) {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), wanted);
    try {
      return Gateway.start(GatewayConfig.on(address), broker, authenticator);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String address() {
    return "127.0.0.1:" + port;
  }

  /** Returns a handle that needs no connection. Closing it closes the broker. */
  BlipMQ direct() {
    return new EmbeddedBroker(broker);
  }

  public BlipMQ connect() {
    return BlipMQ.connect(address());
  }

  /** A run of the command that talks to this broker. */
  public Run run() {
    Run run = Run.connecting(BlipMQ::connect);
    run.environment.put("BLIPMQ_ADDR", address());
    return run;
  }

  @Override
  public void close() {
    gateway.close();
    broker.close();
  }
}
