package io.blipmq.gateway;

import io.blipmq.core.Broker;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Explainer;
import io.blipmq.gateway.connection.Authenticator;
import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.ConnectionCheck;
import io.blipmq.gateway.connection.Connections;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.HttpConfig;
import io.blipmq.gateway.connection.IncidentCheck;
import io.blipmq.gateway.connection.LoginCheck;
import io.blipmq.gateway.connection.MqttConfig;
import io.blipmq.gateway.connection.Principal;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.http.Routes;
import io.blipmq.gateway.http.Routes.Route;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.ProtocolFamily;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The listeners and their connections. Any thread. */
public final class Gateway implements AutoCloseable {
  private static final int LOW_WATER_BYTES = 128 * 1024;
  private static final int HIGH_WATER_BYTES = 256 * 1024;
  private static final int BACKLOG = 1_024;
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final Duration LAST_WRITES = Duration.ofSeconds(2);
  private static final Duration READING_PATIENCE = Duration.ofSeconds(10);
  private static final long RELEASE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final GatewayServices services;
  private final EventLoopGroup loops;
  private final Connections connections;
  private final List<Channel> listeners = new ArrayList<>();
  private volatile @Nullable Tls tls;
  private Runnable atEnd = () -> {};

  private Gateway(GatewayServices services, EventLoopGroup loops, Connections connections) {
    this.services = services;
    this.loops = loops;
    this.connections = connections;
  }

  /**
   * Says what of {@link #start} is known to fail before there is a broker, so that nobody opens a
   * journal for nothing. Binds to each address and lets go of it, without listening: nobody can
   * connect.
   *
   * @throws CannotListenException as start does; another program may still be faster
   * @throws IOException as start does
   * @throws IllegalArgumentException as start does
   */
  public static void check(GatewayConfig config) throws IOException {
    checkTls(config);
    for (Listener listener : config.listeners()) {
      checkBind(listener.bind());
    }
  }

  /** The part of {@link #check} that concerns certificates. */
  public static void checkTls(GatewayConfig config) throws IOException {
    var ignored = tls(config, Protocols.all(config.http(), config.mqtt(), List.of()));
  }

  /** The part of {@link #check} that concerns one address. */
  public static void checkBind(InetSocketAddress address) throws CannotListenException {
    ProtocolFamily family =
        address.getAddress() instanceof Inet6Address
            ? StandardProtocolFamily.INET6
            : StandardProtocolFamily.INET;
    try (SocketChannel socket = SocketChannel.open(family)) {
      socket.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address);
    } catch (IOException e) {
      throw new CannotListenException(address, e);
    }
  }

  /**
   * Listens.
   *
   * @throws CannotListenException if one of the addresses can't be listened on, for example because
   *     it is in use; then none is
   * @throws IOException if a file of TLS is not right
   * @throws IllegalArgumentException if a listener is for a protocol that there is not, or for TLS
   *     without a certificate
   */
  public static Gateway start(GatewayConfig config, Broker broker, Authenticator authenticator)
      throws IOException {
    return start(config, broker, authenticator, List.of());
  }

  /**
   * The same, with more to be asked for over HTTP.
   *
   * @param more routes beside the API's own, with its rules for keys, hosts and web pages
   * @throws IOException as start does
   */
  public static Gateway start(
      GatewayConfig config, Broker broker, Authenticator authenticator, List<Route> more)
      throws IOException {
    Protocols protocols = Protocols.all(config.http(), config.mqtt(), more);
    return start(config, protocols, () -> broker, authenticator, false, Transport.best())
        .explaining(broker.explainer());
  }

  /**
   * The same in the place of another gateway, which is {@linkplain #abort aborted}: between the two
   * nobody listens for a moment only.
   *
   * @throws IOException as start does; the other one may listen no more then
   */
  public Gateway replace(
      GatewayConfig config, Broker broker, Authenticator authenticator, List<Route> more)
      throws IOException {
    Protocols protocols = Protocols.all(config.http(), config.mqtt(), more);
    Transport transport = Transport.best();
    Gateway next = prepare(config, protocols, () -> broker, authenticator, false, transport);
    stopListening();
    next.listen(config, protocols, transport, System.nanoTime() + RELEASE_NANOS);
    abort();
    return next.explaining(broker.explainer());
  }

  static Gateway start(
      GatewayConfig config, Broker broker, Authenticator authenticator, Transport transport)
      throws IOException {
    Protocols protocols = Protocols.all(config.http(), config.mqtt(), List.of());
    return start(config, protocols, () -> broker, authenticator, false, transport)
        .explaining(broker.explainer());
  }

  /** Has what is wrong with connections explained with the rest of the broker. */
  private Gateway explaining(Explainer explainer) {
    List<Check> checks =
        List.of(
            new ConnectionCheck(services.buffers(), READING_PATIENCE),
            new LoginCheck(services.stats()),
            new IncidentCheck(services.stats()));
    checks.forEach(explainer::add);
    atEnd = () -> checks.forEach(explainer::remove);
    return this;
  }

  /**
   * Serves HTTP routes and nothing else, on event loops of their own: they answer while those of
   * clients are busy, and before there is a broker. A connection too many takes the place of the
   * oldest, so that nobody keeps others out by not finishing a request.
   *
   * @param broker for endpoints that need one; may throw until it has started
   * @throws IOException as start does
   */
  public static Gateway serve(
      GatewayConfig config, Routes routes, Supplier<Broker> broker, Authenticator authenticator)
      throws IOException {
    Protocols protocols = Protocols.http(config.http(), routes);
    return start(config, protocols, broker, authenticator, true, Transport.best());
  }

  /**
   * Listens where a broker would, for a node of a cluster that does not lead: tells clients, in
   * their protocol, where the leader is. Waits for the addresses if a gateway before it has just
   * let go of them.
   *
   * @param own routes that it answers itself over HTTP
   * @param leader where clients reach the leader, as host:port; empty if nobody leads
   * @throws IOException as start does
   */
  public static Gateway elsewhere(
      GatewayConfig config,
      Authenticator authenticator,
      List<Route> own,
      Supplier<Optional<String>> leader)
      throws IOException {
    Supplier<Broker> none =
        () -> {
          throw new IllegalStateException("a node that does not lead has no broker");
        };
    Protocols protocols = Protocols.elsewhere(config.http(), own, leader);
    Transport transport = Transport.best();
    Gateway gateway = prepare(config, protocols, none, authenticator, false, transport);
    gateway.listen(config, protocols, transport, System.nanoTime() + RELEASE_NANOS);
    return gateway;
  }

  private static Gateway start(
      GatewayConfig config,
      Protocols protocols,
      Supplier<Broker> broker,
      Authenticator authenticator,
      boolean oldestGoes,
      Transport transport)
      throws IOException {
    Gateway gateway = prepare(config, protocols, broker, authenticator, oldestGoes, transport);
    gateway.listen(config, protocols, transport, System.nanoTime());
    return gateway;
  }

  /** All but the listeners. */
  private static Gateway prepare(
      GatewayConfig config,
      Protocols protocols,
      Supplier<Broker> broker,
      Authenticator authenticator,
      boolean oldestGoes,
      Transport transport) {
    GatewayStats stats = new GatewayStats();
    Connections connections = new Connections(config.maxConnections(), oldestGoes, stats);
    GatewayServices services =
        new GatewayServices(
            broker,
            authenticator,
            config.limits(),
            stats,
            new BufferMemory(config.limits().bufferBytes(), stats),
            connections,
            config.serverName(),
            new AtomicBoolean());
    protocols.open(services);
    return new Gateway(services, transport.loops(config.eventLoops()), connections);
  }

  /** Closes itself if it can't listen on all addresses until then. */
  private void listen(
      GatewayConfig config, Protocols protocols, Transport transport, long deadlineNanos)
      throws IOException {
    try {
      tls = tls(config, protocols);
      for (Listener listener : config.listeners()) {
        ConnectionInitializer entrance = entrance(config, listener, protocols, tls);
        while (!listen(transport, listener, entrance, deadlineNanos)) {
          LockSupport.parkNanos(LOOK_NANOS);
        }
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /** The protocols that a listener can have, to ask for their names and properties. */
  public static List<Protocol> protocols() {
    return Protocols.all(HttpConfig.defaults(), MqttConfig.defaults(), List.of()).all();
  }

  private static @Nullable Tls tls(GatewayConfig config, Protocols protocols) throws IOException {
    if (config.tls().isPresent()) {
      return Tls.open(config.tls().get(), protocols.alpn(), config.helloDeadline());
    }
    for (Listener listener : config.listeners()) {
      if (listener.encryption() == Listener.Encryption.TLS) {
        throw new IllegalArgumentException(
            "TLS on " + listener.bind() + " needs a certificate, and there is none");
      }
    }
    return null;
  }

  private ConnectionInitializer entrance(
      GatewayConfig config, Listener listener, Protocols protocols, @Nullable Tls tls) {
    return new ConnectionInitializer(
        connections,
        config.helloDeadline(),
        services.on(listener.anonymous(), listener.ignoresUnknownLogins()),
        protocols.of(listener),
        listener.encryption(),
        tls);
  }

  /** Returns false if it is worth another try. */
  private boolean listen(
      Transport transport,
      Listener listener,
      ConnectionInitializer connectionInitializer,
      long deadlineNanos)
      throws IOException {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loops)
            .channel(transport.listener())
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childOption(
                ChannelOption.WRITE_BUFFER_WATER_MARK,
                new WriteBufferWaterMark(LOW_WATER_BYTES, HIGH_WATER_BYTES))
            .childHandler(connectionInitializer)
            .bind(listener.bind())
            .awaitUninterruptibly();
    if (bound.isSuccess()) {
      listeners.add(bound.channel());
      return true;
    }
    if (System.nanoTime() - deadlineNanos >= 0) {
      throw new CannotListenException(listener.bind(), bound.cause());
    }
    return false;
  }

  /** Where the first listener listens. */
  public InetSocketAddress address() {
    return addresses().getFirst();
  }

  /** Where it listens, in the order of the listeners. */
  public List<InetSocketAddress> addresses() {
    return listeners.stream().map(each -> (InetSocketAddress) each.localAddress()).toList();
  }

  /** The port that the first listener listens on. */
  public int port() {
    return address().getPort();
  }

  /** Closes the connections of somebody whose API key is not valid any more. */
  public void disconnect(Principal principal) {
    connections.closeAll(principal);
  }

  /** Reads the files of TLS again if they have changed; if they are wrong, the old ones stay. */
  public void reloadCertificates() {
    Tls current = tls;
    if (current != null) {
      current.reloadIfChanged();
    }
  }

  public GatewayStats stats() {
    return services.stats();
  }

  /**
   * Stops accepting connections and publishes and tells clients so; deliveries in flight can still
   * be settled. Idempotent.
   */
  public void beginShutdown() {
    if (stopListening()) {
      connections.goingDown();
    }
  }

  private boolean stopListening() {
    boolean first = services.goingDown().compareAndSet(false, true);
    if (first) {
      listeners.forEach(each -> each.close().awaitUninterruptibly());
    }
    return first;
  }

  /** Waits until all deliveries have been settled; returns whether they were, in that time. */
  public boolean awaitSettled(Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    while (services.broker().stats().inFlight() > 0) {
      if (System.nanoTime() - deadline >= 0 || Thread.currentThread().isInterrupted()) {
        return false;
      }
      LockSupport.parkNanos(LOOK_NANOS);
    }
    return true;
  }

  /**
   * Stops listening and closes all connections at once, without a farewell: clients are to see what
   * they see of a server that has crashed. When this returns, nobody is told anything any more, and
   * others can listen on the same addresses.
   */
  public void abort() {
    stopListening();
    atEnd.run();
    connections.abort(LAST_WRITES);
    var ignored = loops.shutdownGracefully(0, LAST_WRITES.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Closes all connections, after what is gathered for them has been written. Idempotent. */
  @Override
  public void close() {
    beginShutdown();
    atEnd.run();
    connections.close(LAST_WRITES);
    loops
        .shutdownGracefully(0, LAST_WRITES.toMillis(), TimeUnit.MILLISECONDS)
        .awaitUninterruptibly();
  }
}
