package io.blipmq.gateway;

import io.blipmq.gateway.connection.config.AddressRange;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.connection.config.Limits;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.gateway.connection.config.RedisConfig;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The configuration of a gateway.
 *
 * @param listeners the addresses to listen on, at least one; the first is the gateway's port
 * @param eventLoops threads that own connections; 0 for one per core
 * @param maxConnections the limit for all listeners together; further ones are closed at once
 * @param helloDeadline how long a connection may take to complete its handshake
 * @param serverName the name that the server reports to clients
 * @param http the settings of the HTTP API
 * @param mqtt the settings of the MQTT protocol
 * @param tls the certificates; empty if TLS is not used
 * @param trustedProxies the proxies that are trusted to report their clients' addresses
 * @param relay whether a follower node relays clients to the leader, instead of redirecting them
 * @param redis the settings of the Redis protocol
 */
public record GatewayConfig(
    List<Listener> listeners,
    int eventLoops,
    int maxConnections,
    Duration helloDeadline,
    String serverName,
    Limits limits,
    HttpConfig http,
    MqttConfig mqtt,
    Optional<TlsConfig> tls,
    List<AddressRange> trustedProxies,
    boolean relay,
    RedisConfig redis) {
  public GatewayConfig {
    listeners = List.copyOf(listeners);
    trustedProxies = List.copyOf(trustedProxies);
  }

  /** Creates a configuration that trusts no proxy, and relays clients to the leader. */
  // style: the components of the record
  public GatewayConfig(
      List<Listener> listeners,
      int eventLoops,
      int maxConnections,
      Duration helloDeadline,
      String serverName,
      Limits limits,
      HttpConfig http,
      MqttConfig mqtt,
      Optional<TlsConfig> tls) {
    this(
        listeners,
        eventLoops,
        maxConnections,
        helloDeadline,
        serverName,
        limits,
        http,
        mqtt,
        tls,
        List.of(),
        true,
        RedisConfig.defaults());
  }

  /** Returns the documented defaults, with one listener on this address. */
  public static GatewayConfig on(InetSocketAddress bind) {
    return new GatewayConfig(
        List.of(Listener.auto(bind)),
        0,
        Integer.MAX_VALUE,
        Duration.ofSeconds(10),
        "BlipMQ",
        Limits.defaults(),
        HttpConfig.defaults(),
        MqttConfig.defaults(),
        Optional.empty());
  }

  /** Returns the address of the first listener. */
  public InetSocketAddress address() {
    return listeners.getFirst().bind();
  }

  /** Returns a copy with an additional listener. */
  public GatewayConfig with(Listener listener) {
    return changed(
        copy -> copy.listeners = Stream.concat(listeners.stream(), Stream.of(listener)).toList());
  }

  public GatewayConfig withEventLoops(int eventLoops) {
    return changed(copy -> copy.eventLoops = eventLoops);
  }

  public GatewayConfig withMaxConnections(int maxConnections) {
    return changed(copy -> copy.maxConnections = maxConnections);
  }

  public GatewayConfig withHelloDeadline(Duration helloDeadline) {
    return changed(copy -> copy.helloDeadline = helloDeadline);
  }

  public GatewayConfig withLimits(Limits limits) {
    return changed(copy -> copy.limits = limits);
  }

  public GatewayConfig withHttp(HttpConfig http) {
    return changed(copy -> copy.http = http);
  }

  public GatewayConfig withMqtt(MqttConfig mqtt) {
    return changed(copy -> copy.mqtt = mqtt);
  }

  public GatewayConfig withTls(TlsConfig certificates) {
    return changed(copy -> copy.tls = Optional.of(certificates));
  }

  public GatewayConfig withTrustedProxies(List<AddressRange> trustedProxies) {
    return changed(copy -> copy.trustedProxies = trustedProxies);
  }

  public GatewayConfig withRelay(boolean relay) {
    return changed(copy -> copy.relay = relay);
  }

  public GatewayConfig withRedis(RedisConfig redis) {
    return changed(copy -> copy.redis = redis);
  }

  private GatewayConfig changed(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return new GatewayConfig(
        copy.listeners,
        copy.eventLoops,
        copy.maxConnections,
        copy.helloDeadline,
        serverName,
        copy.limits,
        copy.http,
        copy.mqtt,
        copy.tls,
        copy.trustedProxies,
        copy.relay,
        copy.redis);
  }

  /** A mutable copy of the components, from which changed configurations are built. */
  private final class Copy {
    List<Listener> listeners = listeners();
    int eventLoops = eventLoops();
    int maxConnections = maxConnections();
    Duration helloDeadline = helloDeadline();
    Limits limits = limits();
    HttpConfig http = http();
    MqttConfig mqtt = mqtt();
    Optional<TlsConfig> tls = tls();
    List<AddressRange> trustedProxies = trustedProxies();
    boolean relay = relay();
    RedisConfig redis = redis();
  }
}
