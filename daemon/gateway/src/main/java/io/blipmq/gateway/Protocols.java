package io.blipmq.gateway;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.MqttAdministration;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.gateway.connection.config.RedisConfig;
import io.blipmq.gateway.flatbuffers.FlatBuffersProtocol;
import io.blipmq.gateway.frame.FrameProtocol;
import io.blipmq.gateway.http.HttpProtocol;
import io.blipmq.gateway.http.LeaderRedirect;
import io.blipmq.gateway.http.Routes;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.gateway.http.api.Api;
import io.blipmq.gateway.http.websocket.WebSockets;
import io.blipmq.gateway.jsonlines.JsonLinesProtocol;
import io.blipmq.gateway.mqtt.MqttProtocol;
import io.blipmq.gateway.redis.RedisProtocol;
import io.blipmq.gateway.redis.Sentinel;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * All protocols, in the order in which detection tries them. Immutable.
 *
 * <p>The rules for telling them apart are in docs/decisions/protocols.md.
 */
final class Protocols {
  private final List<Protocol> all;
  private final boolean servesProbes;

  private Protocols(List<Protocol> all) {
    this(all, false);
  }

  private Protocols(List<Protocol> all, boolean servesProbes) {
    this.all = all;
    this.servesProbes = servesProbes;
  }

  /** Returns whether this is the HTTP of the metrics port, which load balancers probe. */
  boolean servesProbes() {
    return servesProbes;
  }

  /**
   * Creates all protocols. Each gateway needs its own, because they hold shared state.
   *
   * @param more HTTP routes in addition to the API's
   */
  static Protocols all(GatewayConfig config, List<Route> more) {
    return all(config, more, Sentinel.alone(config.redis().masterName()));
  }

  /** Creates all protocols for a cluster's leader, whose Sentinel answers Redis clients. */
  static Protocols all(GatewayConfig config, List<Route> more, Sentinel sentinel) {
    var redis = new RedisProtocol(config.redis(), sentinel);
    return all(config.http(), config.mqtt(), redis, more);
  }

  /** Creates all protocols, with the default Redis settings. */
  static Protocols all(HttpConfig http, MqttConfig kept, List<Route> more) {
    return all(
        http,
        kept,
        new RedisProtocol(RedisConfig.defaults(), Sentinel.alone(Sentinel.DEFAULT_MASTER_NAME)),
        more);
  }

  private static Protocols all(
      HttpConfig http, MqttConfig kept, RedisProtocol redis, List<Route> more) {
    Protocol lines = new JsonLinesProtocol();
    MqttProtocol mqtt = new MqttProtocol(kept);
    // JSON lines comes last, because it accepts any other text.
    return new Protocols(
        List.of(
            new FlatBuffersProtocol(),
            new FrameProtocol(),
            mqtt,
            http(http, more, mqtt, lines),
            redis,
            lines));
  }

  /** Creates only HTTP, with the given routes. */
  static Protocols http(HttpConfig config, Routes routes) {
    return new Protocols(
        List.of(new HttpProtocol(config, routes, new WebSockets(List.of()))), true);
  }

  /**
   * Creates the protocols of a cluster node that is not the leader.
   *
   * @param own the routes that the node answers itself
   * @param sentinel knows the leader's client address
   * @param elected whether this node has become the leader
   */
  static Protocols elsewhere(
      HttpConfig http, List<Route> own, Sentinel sentinel, BooleanSupplier elected) {
    Supplier<Optional<String>> leader = sentinel.leader();
    Routes routes = new Routes(own, new LeaderRedirect(leader, elected));
    return new Protocols(
        all(http, MqttConfig.defaults(), List.of()).all.stream()
            .<Protocol>map(protocol ->
                switch (protocol) {
                  case HttpProtocol ignored ->
                      new HttpProtocol(http, routes, new WebSockets(List.of()));
                  case RedisProtocol ignored -> new RedisProtocol(sentinel);
                  default -> new Elsewhere(protocol, leader);
                })
            .toList());
  }

  /** HTTP, and the protocols that a WebSocket can carry [MQTT-6.0.0-3]. */
  private static Protocol http(
      HttpConfig config, List<Route> more, MqttProtocol mqtt, Protocol lines) {
    return new HttpProtocol(
        config,
        Api.routes(config, mqtt.administration(), more),
        new WebSockets(
            List.of(
                new WebSockets.SubProtocol("mqtt", false, mqtt),
                new WebSockets.SubProtocol("mqttv3.1", false, mqtt),
                new WebSockets.SubProtocol("blipmq.jsonlines", true, lines))));
  }

  /** Called before the first connection. */
  void open(GatewayServices services) {
    all.forEach(protocol -> protocol.open(services));
  }

  /** Called after the last connection. The broker may keep running. */
  void close() {
    for (Protocol protocol : all) {
      if (protocol instanceof RedisProtocol redis) {
        redis.close();
      }
    }
  }

  /** Returns the administration of MQTT sessions; throws if MQTT is not among the protocols. */
  MqttAdministration sessions() {
    for (Protocol protocol : all) {
      if (protocol instanceof MqttProtocol mqtt) {
        return mqtt.administration();
      }
    }
    throw new IllegalStateException("this port does not serve MQTT");
  }

  /** Returns the ALPN identifiers. */
  List<String> alpn() {
    return all.stream().map(Protocol::alpn).toList();
  }

  List<Protocol> all() {
    return all;
  }

  /**
   * Returns the protocols that a listener serves.
   *
   * @throws IllegalArgumentException if it names an unknown protocol
   */
  List<Protocol> of(Listener listener) {
    if (listener.protocol().isEmpty()) {
      return all;
    }
    String name = listener.protocol().get();
    return all.stream()
        .filter(protocol -> protocol.name().equals(name))
        .findFirst()
        .map(List::of)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "no protocol "
                    + name
                    + "; there are "
                    + all.stream().map(Protocol::name).collect(Collectors.joining(", "))));
  }
}
