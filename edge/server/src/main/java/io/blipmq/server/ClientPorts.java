package io.blipmq.server;

import io.blipmq.core.Broker;
import io.blipmq.gateway.Gateway;
import io.blipmq.gateway.GatewayConfig;
import io.blipmq.gateway.connection.Authenticator;
import io.blipmq.gateway.http.Routes.Route;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where clients come in to a node of a cluster. While it leads, its broker has the ports; else they
 * are told there who does. Any thread.
 */
final class ClientPorts {
  private static final Logger LOG = LoggerFactory.getLogger(ClientPorts.class);

  private final GatewayConfig config;
  private final Authenticator authenticator;
  private final List<Route> own;
  private final Supplier<Optional<String>> leader;
  private Gateway gateway;
  private boolean leading;
  private boolean closed;

  /**
   * Listens for clients, to send them to the leader.
   *
   * @param own routes that the node answers itself over HTTP
   * @param leader where clients reach the leader; empty if nobody leads
   * @throws StartFailedException if it can't listen
   */
  ClientPorts(
      GatewayConfig config,
      Authenticator authenticator,
      List<Route> own,
      Supplier<Optional<String>> leader)
      throws StartFailedException {
    this.config = config;
    this.authenticator = authenticator;
    this.own = own;
    this.leader = leader;
    try {
      this.gateway = Gateway.elsewhere(config, authenticator, own, leader);
    } catch (IOException | IllegalArgumentException e) {
      throw StartFailedException.cannotOpen(config, e);
    }
  }

  /** The first one. */
  synchronized int port() {
    return config.address().getPort();
  }

  synchronized void reloadCertificates() {
    gateway.reloadCertificates();
  }

  /** A broker has them from now on. */
  synchronized Gateway lead(
      GatewayConfig sameConfig, Broker broker, Authenticator keys, List<Route> more)
      throws IOException {
    if (closed) {
      throw new IOException("the daemon ends");
    }
    leading = true;
    gateway = gateway.replace(sameConfig, broker, keys, more);
    return gateway;
  }

  /** The broker's gateway is closed, or could not be opened: clients are sent to the leader. */
  synchronized void follow() {
    if (closed || !leading) {
      return;
    }
    try {
      gateway.abort();
      gateway = Gateway.elsewhere(config, authenticator, own, leader);
      leading = false;
    } catch (IOException | RuntimeException e) {
      // Clients find the leader through the other nodes; if this one leads again, it tries again.
      LOG.warn("event=cannot_listen reason=\"{}\"", e.getMessage());
    }
  }

  /** Nobody is sent to the leader any more; a broker's gateway ends with its broker. */
  synchronized void close() {
    closed = true;
    if (!leading) {
      gateway.close();
    }
  }
}
