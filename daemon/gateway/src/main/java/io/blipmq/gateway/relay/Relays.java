package io.blipmq.gateway.relay;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.netty.channel.ChannelFactory;
import io.netty.channel.socket.SocketChannel;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a node's relayed connections, and the leader that they go to. Any thread. A dedicated
 * thread polls for the leader and resolves its name, which may block.
 */
public final class Relays implements AutoCloseable {
  /** The interval for polling the leader, and for retrying a held connection. */
  static final Duration INTERVAL = Duration.ofMillis(50);

  private static final Logger LOG = Logger.of(Relays.class);

  private final Config config;
  private final RelayTls tls;
  private final ChannelFactory<SocketChannel> sockets;
  private final Set<RelayedConnection> connections = ConcurrentHashMap.newKeySet();
  private volatile @Nullable InetSocketAddress leader;
  private volatile boolean closed;

  // Used only by the polling thread.
  private Optional<String> followed = Optional.empty();
  private long knownNanos;

  /**
   * The settings for relaying.
   *
   * @param node this node's name
   * @param leader the leader's node-to-node address, as host:port; empty if nobody leads
   * @param hold how long connections wait while nobody leads
   */
  public record Config(String node, Supplier<Optional<String>> leader, Duration hold) {}

  private Relays(Config config, RelayTls tls, ChannelFactory<SocketChannel> sockets) {
    this.config = config;
    this.tls = tls;
    this.sockets = sockets;
  }

  /** Starts polling for the leader. The sockets must suit the clients' event loops. */
  public static Relays open(Config config, RelayTls tls, ChannelFactory<SocketChannel> sockets) {
    Relays relays = new Relays(config, tls, sockets);
    var ignored = Supervisor.start("blipmq-relays", Supervisor.duty("relays", relays::watch));
    return relays;
  }

  private void watch() {
    while (!closed) {
      try {
        check();
      } catch (RuntimeException e) {
        LOG.debug("the leader is not known", e);
        leader = null;
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  /** Polls the leader. Connections survive a short time without one, since it may return. */
  private void check() {
    Optional<String> now = config.leader().get();
    InetSocketAddress address = now.map(Relays::resolve).orElse(null);
    leader = address;
    if (now.isPresent()) {
      knownNanos = System.nanoTime();
    }
    if (!now.equals(followed)
        && (now.isPresent() || System.nanoTime() - knownNanos >= config.hold().toNanos())) {
      followed = now;
      connections.forEach(each -> each.leaderChanged(address));
    }
  }

  private static @Nullable InetSocketAddress resolve(String hostAndPort) {
    URI uri = URI.create("relay://" + hostAndPort);
    InetSocketAddress address = new InetSocketAddress(uri.getHost(), uri.getPort());
    return address.isUnresolved() ? null : address;
  }

  /** Returns the leader's address; null if there is no leader or its name does not resolve. */
  @Nullable InetSocketAddress leader() {
    return leader;
  }

  Config config() {
    return config;
  }

  RelayTls tls() {
    return tls;
  }

  ChannelFactory<SocketChannel> sockets() {
    return sockets;
  }

  void add(RelayedConnection connection) {
    connections.add(connection);
  }

  void remove(RelayedConnection connection) {
    connections.remove(connection);
  }

  /** How many connections are relayed or held. */
  public int count() {
    return connections.size();
  }

  /** Stops watching. The connections end with their gateway. */
  @Override
  public void close() {
    closed = true;
  }
}
