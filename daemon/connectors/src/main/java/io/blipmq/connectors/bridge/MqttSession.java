package io.blipmq.connectors.bridge;

import io.blipmq.api.Units;
import io.blipmq.api.internal.Patterns;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** The state of a bridge to an MQTT broker that outlasts its connections. Any thread. */
final class MqttSession {
  static final int V5 = 5;
  private static final int V3 = 4;

  /**
   * The protocol level with which mosquitto's bridges announce version 3.1.1. A broker that knows
   * it does not echo a client's messages, and forwards the retain flag.
   */
  private static final int V3_BRIDGE = 0x84;

  private static final String NOTE = "session";
  private static final int MAX_DOUBLINGS = 5;

  final Remote.Mqtt remote;
  final MqttOptions mqtt;
  final BridgeOptions bridge;

  /** The patterns to subscribe to. */
  final List<String> filters;

  final Warnings warnings;
  final Throttle throttle;
  final AtomicLong lost = new AtomicLong();

  final Suspects suspects = new Suspects();

  /** The ids of unconfirmed retained messages that a newer one has overtaken. */
  final Set<Object> superseded = ConcurrentHashMap.newKeySet();

  /** How many connections in a row ended for a missing PUBACK without confirming anything. */
  volatile int silentConnections;

  /** Whether a message caused the last disconnect, so that a backoff would not help. */
  volatile boolean reconnectsSoon;

  /** Whether the broker's session has all of the bridge's subscriptions. */
  volatile boolean subscribed;

  private final BridgeState state;

  MqttSession(
      Remote.Mqtt remote,
      MqttOptions mqtt,
      BridgeOptions bridge,
      BridgeState state,
      Warnings warnings) {
    this.remote = remote;
    this.mqtt = mqtt;
    this.bridge = bridge;
    this.filters = InboundPatterns.of(bridge).subscribed();
    this.state = state;
    this.warnings = warnings;
    double rate = mqtt.maxRate().isPresent() ? mqtt.maxRate().getAsInt() : Double.POSITIVE_INFINITY;
    this.throttle = new Throttle(rate, System.nanoTime());
  }

  /** Returns the limit for a PUBACK, which grows so that a slow link still makes progress. */
  Duration ackTimeout() {
    return mqtt.ackTimeout().multipliedBy(1L << Math.min(silentConnections, MAX_DOUBLINGS));
  }

  String clientId() {
    return mqtt.clientId().orElse(bridge.group());
  }

  /**
   * Connects with the best version that the broker accepts.
   *
   * @param ended is completed with the reason when the connection ends
   * @throws IOException if the broker is unreachable or refuses the connection
   */
  MqttConnection connect(Consumer<Incoming> received, CompletableFuture<String> ended)
      throws IOException {
    reconnectsSoon = false;
    if (!mqtt.version().equals(Optional.of(MqttOptions.Version.V3_1_1))) {
      try {
        return MqttConnection.open(this, MqttSocket.connect(remote, mqtt), V5, received, ended);
      } catch (MqttConnection.UnsupportedVersionException e) {
        if (mqtt.version().isPresent()) {
          throw e;
        }
      }
    }
    MqttSocket socket = MqttSocket.connect(remote, mqtt);
    try {
      return MqttConnection.open(this, socket, V3_BRIDGE, received, ended);
    } catch (IOException e) {
      // Brokers that do not know the level refuse it in many ways.
      return MqttConnection.open(this, MqttSocket.connect(remote, mqtt), V3, received, ended);
    }
  }

  /** Notes a failed connection. Before the first one succeeds, the broker keeps nothing. */
  void failed() {
    if (!filters.isEmpty() && state.isKept() && state.get(NOTE).isEmpty()) {
      warnings.raise(
          "subscribed-late",
          "The bridge could not connect at its first start, and an MQTT broker keeps messages for"
              + " it only from the first connection on. Publish any earlier messages that it needs"
              + " again once it is connected.",
          Duration.ofDays(1));
    }
  }

  /** Raises a warning for each guarantee that the broker's CONNACK weakens. */
  void accepted(int level, boolean present, MqttProperties granted) {
    warnings.set(
        "downgraded",
        level == V5 || mqtt.version().isPresent()
            ? ""
            : "The broker does not support MQTT 5, so messages lose their keys, headers and"
                + " time to live. Set the MQTT version to 3.1.1 to accept that.");
    if (filters.isEmpty()) {
      return;
    }
    warnings.set(
        "echo",
        level == V3 && mayEcho()
            ? "Plain MQTT 3.1.1 sends a client's own messages back, so each message of a topic"
                + " that goes both out and in comes back once. Use different topics, or MQTT 5."
            : "");
    long asked = mqtt.sessionExpiry().toSeconds();
    long seconds = granted.number(MqttProperties.SESSION_EXPIRY, asked);
    warnings.set(
        "session-shortened",
        seconds >= asked
            ? ""
            : ("The broker keeps messages for a disconnected bridge for only %s instead of %s."
                    + " Raise its limit, or lower the bridge's session expiry to accept that.")
                .formatted(
                    Units.text(Duration.ofSeconds(seconds)), Units.text(mqtt.sessionExpiry())));
    subscribed &= present;
    if (!state.get(NOTE).equals(clientId())) {
      state.put(NOTE, clientId());
    } else if (!present) {
      lost.incrementAndGet();
      warnings.set("session-lost", "");
      warnings.raise(
          "session-lost",
          "At "
              + Instant.now().truncatedTo(ChronoUnit.SECONDS)
              + " the broker no longer had the bridge's session. Messages that were published"
              + " there while the bridge was away are lost. Check the broker's persistence and its"
              + " limits for sessions.",
          Duration.ofDays(1));
    }
  }

  /** Returns whether a topic can match a pattern of each direction. */
  private boolean mayEcho() {
    return bridge.out().stream()
        .anyMatch(out ->
            filters.stream().anyMatch(in -> Patterns.overlap(out, InboundPatterns.topics(in))));
  }
}
