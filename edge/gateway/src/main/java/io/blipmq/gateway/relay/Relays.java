package io.blipmq.gateway.relay;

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
 * The connections that one node relays, and the leader that it relays them to. Any thread. A thread
 * of its own asks who leads and looks up that name, which may block.
 */
public final class Relays implements AutoCloseable {
  /** How often the leader is asked for, and how soon a held connection tries again. */
  static final Duration INTERVAL = Duration.ofMillis(50);

  private static final Logger LOG = Logger.of(Relays.class);

  private final Config config;
  private final RelayTls tls;
  private final ChannelFactory<SocketChannel> sockets;
  private final Set<RelayedConnection> connections = ConcurrentHashMap.newKeySet();
  private volatile @Nullable InetSocketAddress leader;
  private volatile boolean closed;

  // The watching thread.
  private Optional<String> followed = Optional.empty();
  private long knownNanos;

  /**
   * How a node relays.
   *
   * @param node its name
   * @param leader the leader's port between nodes, as host:port; empty if nobody leads
   * @param hold how long connections wait while nobody leads
   */
  public record Config(String node, Supplier<Optional<String>> leader, Duration hold) {}

  private Relays(Config config, RelayTls tls, ChannelFactory<SocketChannel> sockets) {
    this.config = config;
    this.tls = tls;
    this.sockets = sockets;
  }

  /** Starts to watch who leads. The sockets must fit the event loops of the clients. */
  public static Relays open(Config config, RelayTls tls, ChannelFactory<SocketChannel> sockets) {
    Relays relays = new Relays(config, tls, sockets);
    Thread.ofPlatform().daemon().name("blipmq-relays").start(relays::watch);
    return relays;
  }

  private void watch() {
    while (!closed) {
      try {
        look();
      } catch (RuntimeException e) {
        LOG.debug("the leader is not known", e);
        leader = null;
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  /** Connections outlast a short time without a leader: the same one may be heard again. */
  private void look() {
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

  /** Null if nobody leads, or the leader's name has no address. */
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
