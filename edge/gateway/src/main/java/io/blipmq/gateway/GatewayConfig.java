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
 * How a gateway listens.
 *
 * @param listeners where, at least one; the first is the gateway's port
 * @param eventLoops threads that own connections; 0 for one per core
 * @param maxConnections connections at a time, of all listeners; one more is closed at once
 * @param helloDeadline how long a connection may take to introduce itself
 * @param serverName what the server calls itself to clients
 * @param http what HTTP allows
 * @param mqtt what MQTT keeps
 * @param tls certificates; empty where TLS is not spoken
 * @param trustedProxies peers that may name the clients for whom they connect
 * @param relay whether a node that does not lead its cluster relays clients, or redirects them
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

  /** Trusts no proxy, and relays. */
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

  /** The defaults of the documentation, on that address. */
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

  /** The first listener's. */
  public InetSocketAddress address() {
    return listeners.getFirst().bind();
  }

  /** Listens there too. */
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

  /** The components that can be changed. */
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
