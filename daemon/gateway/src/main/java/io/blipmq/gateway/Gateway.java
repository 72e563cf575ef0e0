package io.blipmq.gateway;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Explainer;
import io.blipmq.core.port.Heartbeat;
import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.CleanStop;
import io.blipmq.gateway.connection.ConnectionCheck;
import io.blipmq.gateway.connection.Connections;
import io.blipmq.gateway.connection.EventLoops;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.IncidentCheck;
import io.blipmq.gateway.connection.LoginCheck;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.LoginReview;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.gateway.connection.token.Tokens;
import io.blipmq.gateway.http.Routes;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.gateway.relay.Claim;
import io.blipmq.gateway.relay.RelayEntrance;
import io.blipmq.gateway.relay.RelayTls;
import io.blipmq.gateway.relay.SilentRelays;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The listeners and their connections. Any thread. */
public final class Gateway implements AutoCloseable {
  private static final Logger LOG = Logger.of(Gateway.class);

  /**
   * The kernel lowers this to its own limit. A client that does not fit in the backlog tries again
   * only after a second or more.
   */
  private static final int BACKLOG = 65_535;

  private static final Duration LAST_WRITES = Duration.ofSeconds(2);
  private static final Duration READING_PATIENCE = Duration.ofSeconds(10);

  private final GatewayConfig config;
  private final Protocols protocols;
  private final Transport transport;
  private final GatewayServices services;
  private final EventLoops loops;
  private final Connections connections;
  final SilentRelays silentRelays;
  final ExpiryCheck expiry = new ExpiryCheck(InstantSource.system());
  private final List<Channel> listeners = new ArrayList<>();
  private final List<InetSocketAddress> addresses = new ArrayList<>();
  private final List<ConnectionInitializer> entrances = new ArrayList<>();
  private volatile ListenerTls tls = ListenerTls.NONE;

  /** The event loops for relayed JDK sockets, which epoll loops cannot serve. */
  private @Nullable EventLoops relayLoops;

  private Runnable atEnd = () -> {};
  private volatile Runnable whenStopped = () -> {};

  private Gateway(
      GatewayConfig config, Protocols protocols, Transport transport, GatewayServices services) {
    this.config = config;
    this.protocols = protocols;
    this.transport = transport;
    this.services = services;
    this.loops = transport.loops(config.eventLoops());
    this.connections = services.connections();
    this.silentRelays = new SilentRelays(connections);
  }

  /**
   * Checks for errors that would make {@link #start} fail, before a journal is opened. It binds
   * each address briefly without listening, so no client can connect. Another program may still
   * take an address afterwards. Throws as {@link #start} does.
   */
  public static void check(GatewayConfig config) throws IOException {
    checkTls(config);
    for (Listener listener : config.listeners()) {
      checkBind(listener.bind());
    }
  }

  /** The part of {@link #check} that concerns certificates. */
  public static void checkTls(GatewayConfig config) throws IOException {
    var ignored = ListenerTls.open(config, Protocols.all(config, List.of()), ListenerTls.NONE);
  }

  /** The part of {@link #check} that concerns one address. */
  public static void checkBind(InetSocketAddress address) throws CannotListenException {
    BindProbe.check(address);
  }

  /**
   * Starts listening on all addresses, or on none.
   *
   * @throws CannotListenException if an address cannot be bound, for example because it is in use
   * @throws IOException if a TLS file is invalid
   * @throws IllegalArgumentException if a listener names an unknown protocol, or uses TLS without a
   *     certificate
   */
  public static Gateway start(GatewayConfig config, Broker broker, Authenticator authenticator)
      throws IOException {
    return start(config, broker, authenticator, List.of());
  }

  /**
   * Starts listening, with additional HTTP routes.
   *
   * @param more the routes, to which the API's rules for keys, hosts and origins apply
   * @throws IOException as {@link #start(GatewayConfig, Broker, Authenticator)} does
   */
  public static Gateway start(
      GatewayConfig config, Broker broker, Authenticator authenticator, List<Route> more)
      throws IOException {
    Protocols protocols = Protocols.all(config, more);
    return start(config, protocols, () -> broker, authenticator, false, Transport.best())
        .serving(broker);
  }

  /** Creates a gateway without listening sockets, for the connections from {@link NodeGateway}. */
  static Gateway behind(
      Gateway front,
      GatewayConfig config,
      Broker broker,
      Authenticator authenticator,
      Protocols protocols)
      throws IOException {
    Gateway gateway =
        prepare(config, protocols, () -> broker, authenticator, false, front.transport);
    try {
      gateway.openEntrances(protocols::of, front.tls);
      gateway.relayLoops = Transport.jdk().loops(config.eventLoops());
    } catch (IOException | RuntimeException e) {
      gateway.close();
      throw e;
    }
    gateway.addresses.addAll(front.addresses());
    gateway.expiry.watch(front::certificates);
    gateway.expiry.watchReloads(front::reloadProblems);
    return gateway.serving(broker);
  }

  static Gateway start(
      GatewayConfig config, Broker broker, Authenticator authenticator, Transport transport)
      throws IOException {
    Protocols protocols = Protocols.all(config, List.of());
    return start(config, protocols, () -> broker, authenticator, false, transport).serving(broker);
  }

  /** Shows the clients to the broker's presence topic, administration and explainer. */
  private Gateway serving(Broker broker) {
    connections.presence().open(broker.protocolState().presence());
    var clients = new GatewayClients(broker, connections, protocols.sessions());
    broker.protocolState().findClientsIn(clients);
    Explainer explainer = broker.explainer();
    List<Check> checks =
        new ArrayList<>(
            List.of(
                new ConnectionCheck(services.buffers(), READING_PATIENCE),
                new LoginCheck(services.stats()),
                new IncidentCheck(services.stats()),
                services.connections().bridgeNames()));
    config.tls().ifPresent(any -> checks.add(expiry));
    checks.forEach(explainer::add);
    atEnd = () -> checks.forEach(explainer::remove);
    return this;
  }

  /**
   * Serves only these HTTP routes, on separate event loops, so that they answer while the clients'
   * loops are busy and before the broker has started. At the connection limit, a new connection
   * replaces the oldest, so unfinished requests cannot lock others out. A PROXY header is skipped,
   * because some load balancers put one before their health checks.
   *
   * @param broker supplies the broker to endpoints that need it; may throw until it has started
   * @throws IOException as {@link #start(GatewayConfig, Broker, Authenticator)} does
   */
  public static Gateway serve(
      GatewayConfig config, Routes routes, Supplier<Broker> broker, Authenticator authenticator)
      throws IOException {
    Protocols protocols = Protocols.http(config.http(), routes);
    return start(config, protocols, broker, authenticator, true, Transport.best());
  }

  private static Gateway start(
      GatewayConfig config,
      Protocols protocols,
      Supplier<Broker> broker,
      Authenticator authenticator,
      boolean evictsOldest,
      Transport transport)
      throws IOException {
    Gateway gateway = prepare(config, protocols, broker, authenticator, evictsOldest, transport);
    gateway.listen(protocols::of, (listener, client) -> false);
    return gateway;
  }

  /** Creates a gateway that does not listen yet. */
  static Gateway prepare(
      GatewayConfig config,
      Protocols protocols,
      Supplier<Broker> broker,
      Authenticator authenticator,
      boolean evictsOldest,
      Transport transport) {
    GatewayStats stats = new GatewayStats();
    Connections connections = new Connections(config.maxConnections(), evictsOldest, stats);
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
    return new Gateway(config, protocols, transport, services);
  }

  /**
   * Binds all listeners, or closes the gateway and throws.
   *
   * @param diverted gets each new connection with its listener's index; returns true if it takes
   *     the connection
   */
  void listen(Function<Listener, List<Protocol>> spoken, BiPredicate<Integer, Channel> diverted)
      throws IOException {
    try {
      openEntrances(spoken, ListenerTls.NONE);
      for (int i = 0; i < entrances.size(); i++) {
        bind(i, diverted);
      }
      if (config.tls().isPresent()) {
        tls.watch(listeners.getFirst().eventLoop());
        expiry.start(listeners.getFirst().eventLoop());
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private void openEntrances(Function<Listener, List<Protocol>> spoken, ListenerTls front)
      throws IOException {
    tls = ListenerTls.open(config, protocols, front);
    connections.trust(tls);
    protocols.open(services);
    expiry.watch(tls::expiries);
    expiry.watchReloads(tls::problems);
    for (Listener listener : config.listeners()) {
      entrances.add(
          ConnectionInitializer.of(
              config,
              services,
              listener,
              spoken.apply(listener),
              tls.of(listener),
              protocols.servesProbes()));
    }
  }

  /** Sets who is told if an event loop fails. */
  public void whenFailed(Consumer<Supervisor.Failure> listener) {
    loops.whenFailed(listener);
  }

  /** Returns the heartbeats of the event loops. */
  public List<Heartbeat> heartbeats() {
    return Stream.concat(Stream.of(loops), Stream.ofNullable(relayLoops))
        .flatMap(each -> each.heartbeats().stream())
        .toList();
  }

  /** Returns a browser token on behalf of the program that embeds the broker. */
  public static String browserToken(Broker broker, List<String> topics, Duration ttl) {
    return Tokens.issueAsProgram(broker, topics, ttl);
  }

  /** Returns all protocols, so that their names and properties can be inspected. */
  public static List<Protocol> protocols() {
    return Protocols.all(HttpConfig.defaults(), MqttConfig.defaults(), List.of()).all();
  }

  private void bind(int listener, BiPredicate<Integer, Channel> diverted) throws IOException {
    Listener settings = config.listeners().get(listener);
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loops)
            .channel(transport.listener())
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.RECVBUF_ALLOCATOR, Transport.acceptBatches())
            .childHandler(entrances.get(listener));
    Predicate<Channel> taken = client -> diverted.test(listener, client);
    InetSocketAddress address = bind(bootstrap, settings.bind(), taken);
    addresses.add(address);
    if (settings.alsoIpv6Loopback()) {
      try {
        var ignored =
            bind(bootstrap, new InetSocketAddress(NetUtil.LOCALHOST6, address.getPort()), taken);
      } catch (CannotListenException e) {
        LOG.info(
            "event=ipv6_loopback_unavailable port={} reason=\"{}\"",
            address.getPort(),
            e.getMessage());
      }
    }
  }

  private InetSocketAddress bind(
      ServerBootstrap bootstrap, InetSocketAddress address, Predicate<Channel> taken)
      throws CannotListenException {
    ChannelFuture bound =
        bootstrap
            .clone()
            .handler(
                new ChannelInboundHandlerAdapter() {
                  @Override
                  public void channelRead(ChannelHandlerContext ctx, Object accepted) {
                    if (!taken.test((Channel) accepted)) {
                      ctx.fireChannelRead(accepted);
                    }
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new CannotListenException(address, bound.cause());
    }
    listeners.add(bound.channel());
    return (InetSocketAddress) bound.channel().localAddress();
  }

  /** Serves a connection that another gateway has accepted on the listener with this index. */
  void adopt(int listener, Channel client) {
    client.pipeline().addLast(entrances.get(listener));
    var ignored = loops.register(client);
  }

  /**
   * Serves a connection over which another node relays a client.
   *
   * @param fromNode whether its address or the required certificate shows that the peer is a node;
   *     any other peer may claim only what one of this gateway's own listeners allows
   */
  void adoptRelayed(SocketChannel socket, RelayTls relayTls, boolean fromNode) {
    Predicate<Claim> credible =
        claim -> fromNode || config.listeners().stream().anyMatch(own -> own.allows(claim));
    Channel channel = new NioSocketChannel(socket);
    channel
        .pipeline()
        .addLast(
            new ConnectionInitializer(
                config,
                services,
                pipeline ->
                    pipeline.addLast(
                        new RelayEntrance(services, protocols.all(), relayTls, credible))));
    var ignored = Objects.requireNonNull(relayLoops).register(channel);
  }

  /** Sets the action to run when the gateway stops accepting connections. */
  void whenStopped(Runnable action) {
    whenStopped = action;
  }

  /** Returns the address of the first listener. */
  public InetSocketAddress address() {
    return addresses().getFirst();
  }

  /** Returns the addresses of the listeners, in their configured order. */
  public List<InetSocketAddress> addresses() {
    return List.copyOf(addresses);
  }

  /** Returns the port of the first listener. */
  public int port() {
    return address().getPort();
  }

  /**
   * Applies a change of keys, users or rules to all connections; see {@link Connections#review}.
   */
  public void reviewLogins(LoginReview review) {
    connections.review(review);
  }

  /** Reloads the TLS files that have changed. An invalid one keeps its old contents. */
  public void reloadCertificates() {
    tls.reloadIfChanged();
  }

  /** Returns when the TLS files that are in use expire. */
  public List<CertificateExpiry> certificates() {
    return expiry.all();
  }

  /** Returns why changed TLS files are not in force. Does not block. */
  public List<String> reloadProblems() {
    return expiry.reloadProblems();
  }

  public GatewayStats stats() {
    return services.stats();
  }

  /**
   * Stops accepting connections and tells clients so; deliveries in flight can still be settled.
   * Publishes are refused, except over Redis and MQTT, where a refusal is final. Idempotent.
   */
  public void beginShutdown() {
    if (stopListening()) {
      connections.goingDown();
    }
  }

  private boolean stopListening() {
    boolean first = services.goingDown().compareAndSet(false, true);
    if (first) {
      whenStopped.run();
      listeners.forEach(each -> each.close().awaitUninterruptibly());
    }
    return first;
  }

  /** Waits until all running jobs have ended; returns whether they did, in that time. */
  public boolean awaitSettled(Duration limit) {
    return new CleanStop(services, limit).awaitSettled(protocols.all());
  }

  /**
   * Stops all publishers, sends each subscriber the messages that it would otherwise miss, and
   * closes it. Returns whether all had them in that time.
   */
  public boolean flush(Duration limit) {
    beginShutdown();
    return new CleanStop(services, limit).flush();
  }

  /**
   * Stops listening and closes all connections immediately, so that clients see what they would see
   * after a crash. When this returns, nothing more is sent, and the addresses are free.
   */
  public void abort() {
    stopListening();
    atEnd.run();
    connections.abort(LAST_WRITES);
    protocols.close();
    var ignored = endLoops();
  }

  /** Flushes and closes all connections. Idempotent. */
  @Override
  public void close() {
    beginShutdown();
    atEnd.run();
    connections.close(LAST_WRITES);
    protocols.close();
    endLoops().forEach(Future::awaitUninterruptibly);
  }

  private List<Future<?>> endLoops() {
    return Stream.concat(Stream.of(loops), Stream.ofNullable(relayLoops))
        .<Future<?>>map(
            each -> each.shutdownGracefully(0, LAST_WRITES.toMillis(), TimeUnit.MILLISECONDS))
        .toList();
  }
}
