package io.blipmq.gateway;

import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.Origin;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The ports of one node, for which the test decides who leads. */
final class RunningNode implements AutoCloseable {
  static final InetSocketAddress ANY = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  /** Answers with what the broker knows of the client that asks. */
  static final Route WHO =
      new Route(
          HttpMethod.GET,
          "/who",
          true,
          false,
          exchange -> {
            Origin origin =
                exchange.services().connections().all().stream()
                    .map(ClientConnection::origin)
                    .filter(each -> each.address().equals(exchange.peer()))
                    .findFirst()
                    .orElseThrow();
            String text =
                "<peer=%s listener=%s certificate=%s via=%s local=%s>"
                    .formatted(
                        origin.address(),
                        origin.listener(),
                        origin.certificate(),
                        origin.node(),
                        exchange.isLocal());
            exchange.answer(Response.text(200, "text/plain", text));
          });

  private final Authenticator keys;
  private final Route own;
  private final NodeGateway ports;
  private final ServerSocketChannel nodePort;
  private final Broker broker =
      Broker.open(BrokerConfig.defaults(64 << 20), Optional.empty(), Environment.system());
  private volatile Optional<String> leader = Optional.empty();
  private volatile List<String> nodeHosts = List.of(ANY.getAddress().getHostAddress());
  private @Nullable Gateway leading;

  RunningNode(String name) {
    this(name, config -> config, Authenticator.OPEN, Optional.empty(), Duration.ofMinutes(1));
  }

  RunningNode(
      String name,
      UnaryOperator<GatewayConfig> configure,
      Authenticator keys,
      Optional<TlsConfig> tls,
      Duration hold) {
    this.keys = keys;
    this.own = Route.page("/own", () -> Response.text(200, "text/plain", name));
    try {
      nodePort = ServerSocketChannel.open().bind(ANY);
      ports =
          NodeGateway.open(
              configure.apply(GatewayConfig.on(ANY).withEventLoops(2)),
              keys,
              List.of(own),
              new NodeGateway.Cluster(
                  name,
                  () -> leader.map(known -> "leader:7878"),
                  () -> leader,
                  hold,
                  tls,
                  Map::of,
                  Optional.empty(),
                  () -> leader.equals(Optional.of("127.0.0.1:" + nodePort()))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Thread.ofVirtual().start(this::accept);
  }

  /** Does the replicator's part. */
  private void accept() {
    while (nodePort.isOpen()) {
      try {
        SocketChannel socket = nodePort.accept();
        if (socket.socket().getInputStream().read() != 'B' || !ports.relayed(socket, nodeHosts)) {
          socket.close();
        }
      } catch (IOException e) {
        // That connection has ended, or the test has.
      }
    }
  }

  RunningNode lead() throws IOException {
    leading = ports.lead(broker, keys, List.of(WHO, own));
    return follow(nodePort());
  }

  /** Believes that the leader's port between nodes is that one. */
  RunningNode follow(int port) {
    leader = Optional.of("127.0.0.1:" + port);
    return this;
  }

  RunningNode follow(RunningNode other) {
    return follow(other.nodePort());
  }

  /** Makes every peer on this machine a stranger to the cluster. */
  RunningNode withoutKnownNodes() {
    nodeHosts = List.of();
    return this;
  }

  /** Reports that many health checks with the same result. */
  void checked(int times, Set<String> answering, Set<String> silent) {
    for (int i = 0; i < times; i++) {
      ports.nodesChecked(answering, silent);
    }
  }

  void forgetLeader() {
    leader = Optional.empty();
  }

  /** Loses the lead. */
  void abort() {
    if (leading != null) {
      leading.abort();
    }
  }

  int nodePort() {
    return nodePort.socket().getLocalPort();
  }

  int port() {
    return port(0);
  }

  int port(int listener) {
    return ports.addresses().get(listener).getPort();
  }

  int relayed() {
    return ports.relayedConnections();
  }

  Broker broker() {
    return broker;
  }

  @Override
  public void close() throws IOException {
    nodePort.close();
    ports.close();
    if (leading != null) {
      leading.close();
    }
    broker.close();
  }
}
