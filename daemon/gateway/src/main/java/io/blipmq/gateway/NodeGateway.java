package io.blipmq.gateway;

import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.port.Heartbeat;
import io.blipmq.gateway.connection.LoginStorm;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.gateway.redis.FailoverAnnouncer;
import io.blipmq.gateway.redis.Sentinel;
import io.blipmq.gateway.relay.RelayTls;
import io.blipmq.gateway.relay.Relays;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client ports of a cluster node. They stay open whichever node leads, so no client is refused
 * during an election. While this node leads, new connections go to the gateway of its broker.
 * Otherwise they are relayed to the leader, or told where it is. Any thread.
 */
public final class NodeGateway implements AutoCloseable {
  private static final Logger LOG = Logger.of(NodeGateway.class);

  /** How long connections wait while the cluster has no leader. */
  public static final Duration HOLD = Duration.ofSeconds(5);

  /** How long a relayed connection waits for a newly elected leader's broker to start. */
  private static final Duration OPENING = Duration.ofSeconds(1);

  private static final Duration OPENING_INTERVAL = Duration.ofMillis(10);

  private final GatewayConfig config;
  private final NodeTls tls;
  private final Relays relays;
  private final Gateway following;
  private final Sentinel sentinel;

  /** The addresses verified to belong to cluster nodes since this node became the leader. */
  private final Set<InetAddress> nodeAddresses = ConcurrentHashMap.newKeySet();

  private volatile @Nullable Gateway leading;

  /**
   * What the client ports need to know about the cluster.
   *
   * @param node this node's name
   * @param leader where clients reach the leader, as host:port; empty if nobody leads
   * @param leaderNode the leader's node-to-node address, as host:port; empty if nobody leads
   * @param hold how long connections wait while nobody leads
   * @param tls this node's certificate, and the authority for nodes; empty if there is none
   * @param nodes where clients reach each node, by its name
   * @param secret what nodes without an authority prove to each other; empty if there is none
   * @param elected whether this node is the leader, even if its broker has not started yet
   */
  public record Cluster(
      String node,
      Supplier<Optional<String>> leader,
      Supplier<Optional<String>> leaderNode,
      Duration hold,
      Optional<TlsConfig> tls,
      Supplier<Map<String, String>> nodes,
      Optional<NodeSecret> secret,
      BooleanSupplier elected) {
    /** Describes a cluster whose other nodes are not known. */
    public Cluster(
        String node,
        Supplier<Optional<String>> leader,
        Supplier<Optional<String>> leaderNode,
        Duration hold,
        Optional<TlsConfig> tls) {
      this(node, leader, leaderNode, hold, tls, Map::of, Optional.empty(), () -> false);
    }
  }

  private NodeGateway(
      GatewayConfig config, NodeTls tls, Relays relays, Gateway following, Sentinel sentinel) {
    this.config = config;
    this.tls = tls;
    this.relays = relays;
    this.following = following;
    this.sentinel = sentinel;
  }

  /** Returns the heartbeats of the event loops that accept and relay connections. */
  public List<Heartbeat> heartbeats() {
    return following.heartbeats();
  }

  /**
   * Starts listening as a follower.
   *
   * @param own HTTP routes that describe this node, which it answers itself
   * @throws IOException as {@link Gateway#start} does
   */
  public static NodeGateway open(
      GatewayConfig config, Authenticator authenticator, List<Route> own, Cluster cluster)
      throws IOException {
    Transport transport = Transport.best();
    NodeTls files = NodeTls.open(config, cluster.tls());
    NodeTls tls = cluster.secret().map(files::with).orElse(files);
    var sentinel = new Sentinel(config.redis().masterName(), cluster.leader(), cluster.nodes());
    Protocols protocols = Protocols.elsewhere(config.http(), own, sentinel, cluster.elected());
    Supplier<Broker> none =
        () -> {
          throw new IllegalStateException("only the leader runs a broker");
        };
    Gateway following = Gateway.prepare(config, protocols, none, authenticator, false, transport);
    following.expiry.watch(tls::expiries);
    following.expiry.watchReloads(tls::problems);
    Relays relays =
        Relays.open(
            new Relays.Config(cluster.node(), cluster.leaderNode(), cluster.hold()),
            tls,
            transport::socket);
    List<String> paths = own.stream().map(Route::template).toList();
    Function<Listener, List<Protocol>> spoken =
        listener ->
            protocols.of(listener).stream()
                .map(each ->
                    config.relay() ? new FollowerProtocol(each, listener, relays, paths) : each)
                .map(each -> FailoverAnnouncer.around(each, sentinel))
                .toList();
    NodeGateway node = new NodeGateway(config, tls, relays, following, sentinel);
    try {
      following.listen(spoken, node::divert);
    } catch (IOException | RuntimeException e) {
      if (e instanceof CannotListenException) {
        LOG.warn("event=cannot_listen reason=\"{}\"", e.getMessage());
      }
      relays.close();
      throw e;
    }
    return node;
  }

  /**
   * Hands new connections to this broker, until the returned gateway is aborted or begins to shut
   * down. Connections that are held at this moment are relayed to it like those of other nodes.
   *
   * @throws IOException if a TLS file is invalid
   */
  public Gateway lead(Broker broker, Authenticator authenticator, List<Route> more)
      throws IOException {
    Protocols protocols = Protocols.all(config, more, sentinel);
    Gateway gateway = Gateway.behind(following, config, broker, authenticator, protocols);
    nodeAddresses.clear();
    leading = gateway;
    gateway.whenStopped(() -> leading = gateway.equals(leading) ? null : leading);
    return gateway;
  }

  private boolean divert(int listener, Channel client) {
    Gateway gateway = leading;
    if (gateway != null) {
      gateway.adopt(listener, client);
    }
    return gateway != null;
  }

  /**
   * Takes a connection over which another node relays a client. It must come from the node-to-node
   * port, with its first byte read. Blocks for up to a second.
   *
   * @param nodeHosts the host names or addresses of the cluster's nodes
   * @return false if this node does not lead; the caller closes the socket then
   */
  public boolean relayed(SocketChannel socket, List<String> nodeHosts) {
    long deadline = System.nanoTime() + OPENING.toNanos();
    Gateway gateway = leading;
    while (gateway == null && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(OPENING_INTERVAL.toNanos());
      gateway = leading;
    }
    if (gateway != null) {
      RelayTls relayTls = tls.countingIn(gateway.stats());
      boolean fromNode = tls.isRequired() || isNode(socket.socket().getInetAddress(), nodeHosts);
      gateway.adoptRelayed(socket, relayTls, fromNode);
    }
    return gateway != null;
  }

  /**
   * Notes which other members have answered a health check, so that a leader can close the relayed
   * connections of a vanished node. One thread calls this, once a second.
   */
  public void nodesChecked(Set<String> answering, Set<String> silent) {
    Gateway gateway = leading;
    if (gateway != null) {
      gateway.silentRelays.check(answering, silent);
    }
  }

  private boolean isNode(InetAddress peer, List<String> hosts) {
    if (!nodeAddresses.contains(peer) && hosts.stream().anyMatch(host -> resolves(host, peer))) {
      nodeAddresses.add(peer);
    }
    return nodeAddresses.contains(peer);
  }

  private static boolean resolves(String host, InetAddress address) {
    try {
      return List.of(InetAddress.getAllByName(host)).contains(address);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  /** Returns the bound addresses, in the order of the listeners. */
  public List<InetSocketAddress> addresses() {
    return following.addresses();
  }

  /** How many connections this node relays or holds. */
  public int relayedConnections() {
    return relays.count();
  }

  /** Returns when the TLS files expire, including those for other nodes. */
  public List<CertificateExpiry> certificates() {
    return following.certificates();
  }

  /** Returns the counts of the clients that this node accepts as a follower. */
  public LoginStorm loginStorm() {
    return following.stats().loginStorm();
  }

  /** See {@link Gateway#reloadProblems}. */
  public List<String> reloadProblems() {
    return following.reloadProblems();
  }

  /** Reloads the TLS files if they have changed. */
  public void reloadCertificates() {
    following.reloadCertificates();
    tls.reloadIfChanged();
    Gateway gateway = leading;
    if (gateway != null) {
      gateway.reloadCertificates();
    }
  }

  /** Stops listening, and closes relayed connections. A broker's gateway ends with its broker. */
  @Override
  public void close() {
    relays.close();
    following.close();
  }
}
