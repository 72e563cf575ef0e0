package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.spi.Logger;
import io.blipmq.connectors.group.ConnectorGroups;
import io.blipmq.connectors.group.Waits;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Forwards messages between a local and a remote broker until it is closed. Instances are
 * thread-safe.
 *
 * <p>Each message arrives at least once, and messages with the same topic and key stay in order.
 * While the destination is unreachable, messages wait in the journal of the source broker. After a
 * failure, the bridge reconnects for as long as it takes, whatever the reconnect limit of a remote
 * BlipMQ's options, and resends everything that was not confirmed.
 */
public final class Bridge implements AutoCloseable {
  private static final Logger LOG = Logger.of(Bridge.class);
  private static final long FIRST_WAIT_MILLIS = 250;
  private static final long MAX_WAIT_MILLIS = 30_000;

  /** The notes of the copies of retained messages; the rest of a name is a pattern. */
  private static final String SENT_NOTE = "retained ";

  /** After a connection that lasted this long, the reconnect backoff starts again. */
  private static final Duration STABLE_CONNECTION = Duration.ofSeconds(5);

  /** Applies only to an older broker, which does not extend the deadline while the bridge waits. */
  private static final Duration ACK_DEADLINE = Duration.ofHours(1);

  private static final int MANY_RETRIES = 1_000_000;

  private final BlipMQ local;
  private final BridgeOptions options;
  private final InboundPatterns inbound;
  private final SubscribeOptions group;
  private final Forwarder.Counters sent = new Forwarder.Counters();
  private final Forwarder.Counters received = new Forwarder.Counters();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final BridgeState state;
  private final Warnings warnings;
  private final Drops drops;
  private final RetainedRepair repair;
  private final RemoteGroups remoteGroups;
  private final Optional<MqttSession> session;

  /** Completing this with a reason ends the current connection. */
  private volatile CompletableFuture<String> current = new CompletableFuture<>();

  private volatile boolean connected;
  private volatile Optional<String> failure = Optional.empty();

  /**
   * Why the remote BlipMQ's client is reconnecting; it does so without ending the bridge's
   * connection.
   */
  private volatile Optional<String> outage = Optional.empty();

  private Bridge(BlipMQ local, BridgeOptions options, MqttOptions mqtt) {
    this.local = local;
    this.options = options;
    this.inbound = InboundPatterns.of(options);
    this.state = new BridgeState(local, options);
    this.warnings = new Warnings(options.name());
    this.drops = new Drops(warnings);
    this.repair = new RetainedRepair(local, options, state);
    this.session =
        options.remote() instanceof Remote.Mqtt remote
            ? Optional.of(new MqttSession(remote, mqtt, options, state, warnings))
            : Optional.empty();
    this.group =
        SubscribeOptions.group(options.group())
            .from(new StartPosition.Latest())
            .withAckDeadline(ACK_DEADLINE)
            .withMaxRetries(MANY_RETRIES);
    this.remoteGroups = new RemoteGroups(options.name(), inbound.subscribed(), group, state);
  }

  /**
   * Starts a bridge, without waiting for the remote broker. A new bridge forwards messages
   * published from now on. If a bridge with this name has run before, it resumes where it left off.
   *
   * @throws BlipException if the local broker refuses to create the bridge's groups
   */
  public static Bridge start(BlipMQ local, BridgeOptions options) {
    return start(local, options, MqttOptions.defaults());
  }

  /** Like {@link #start(BlipMQ, BridgeOptions)}, with options that apply to an MQTT broker. */
  public static Bridge start(BlipMQ local, BridgeOptions options, MqttOptions mqtt) {
    Bridge bridge = new Bridge(local, options, mqtt);
    for (String pattern : options.out()) {
      // Creates the group, so that messages wait for it while the remote broker is unreachable.
      local.subscribe(pattern, bridge.group.withPrefetch(0)).close();
    }
    bridge.reportUnusablePatterns();
    if (options.remote() instanceof Remote.Blip) {
      bridge.remoteGroups.started();
    }
    bridge.repair.start(bridge.closed);
    new UnusedGroups(local, options.group(), false, bridge.warnings)
        .watch(bridge.former(options.out(), RetainedRepair.PATTERN_NOTE, SENT_NOTE), bridge.closed);
    Thread.ofVirtual().name("blipmq-bridge-" + options.name()).start(bridge::run);
    return bridge;
  }

  private void reportUnusablePatterns() {
    List<String> unusable = new ArrayList<>(inbound.skipped());
    options.out().stream()
        .filter(pattern -> pattern.startsWith("$") && !pattern.matches("\\$(dlq|SYS)(/.*)?"))
        .forEach(unusable::add);
    if (!unusable.isEmpty()) {
      warnings.set(
          "pattern-skipped",
          "The bridge skips "
              + Printable.of(String.join(", ", unusable))
              + ", because only the local broker itself can publish to topics that begin with $."
              + " Remove the pattern, or have the other broker republish under another name.");
    }
  }

  /** Returns the current state and counters of this bridge. */
  public BridgeStats stats() {
    Optional<String> reason = failure.or(() -> outage);
    return new BridgeStats(
        connected && reason.isEmpty(),
        sent.forwarded().sum(),
        received.forwarded().sum(),
        sent.refused().sum() + received.refused().sum(),
        reason);
  }

  /**
   * Returns the current warnings, which can occur even while the bridge is connected. The keys are
   * stable codes, such as {@code session-lost} or {@code subscription-refused}, and the values are
   * human-readable descriptions.
   */
  public Map<String, String> warnings() {
    return Collections.unmodifiableMap(warnings.current());
  }

  /**
   * Returns how many of the {@linkplain BridgeStats#refused refused} messages have not become dead
   * letters. They include the QoS 0 messages that were under way when a connection ended, although
   * some of those may have arrived.
   */
  public long dropped() {
    return drops.count();
  }

  /** Returns how many times the MQTT broker has lost the bridge's session. */
  public long sessionsLost() {
    return session.map(mqtt -> mqtt.lost.get()).orElse(0L);
  }

  private void run() {
    long waitMillis = FIRST_WAIT_MILLIS;
    try {
      while (!closed.isDone()) {
        long before = System.nanoTime();
        String reason = Printable.of(connection());
        if (closed.isDone()) {
          return;
        }
        if (failure.isEmpty()) {
          logInterrupted(reason);
        }
        remoteGroups.unreachable();
        session.ifPresent(MqttSession::failed);
        failure = Optional.of(reason);
        connected = false;
        if (System.nanoTime() - before > STABLE_CONNECTION.toNanos()
            || session.filter(mqtt -> mqtt.reconnectsSoon).isPresent()) {
          waitMillis = FIRST_WAIT_MILLIS;
        }
        Waits.atMost(Duration.ofMillis(waitMillis), closed);
        waitMillis = Math.min(2 * waitMillis, MAX_WAIT_MILLIS);
      }
    } finally {
      connected = false;
      stopped.complete(null);
    }
  }

  /** Returns the patterns that have one of the given notes, but are not configured any more. */
  private List<String> former(List<String> configured, String... notes) {
    return Stream.of(notes)
        .flatMap(note -> state.names(note).stream())
        .filter(pattern -> !configured.contains(pattern))
        .distinct()
        .toList();
  }

  /** The parts of one connection, which end with it. */
  private final class Link {
    final CompletableFuture<String> ended = new CompletableFuture<>();
    final List<Consumer> consumers = new ArrayList<>();
    final List<Forwarder> forwarders = new ArrayList<>();
    final Sink localSink = new BlipSink(local, warnings, ended);

    Forwarder forwarder(Sink sink, Forwarder.Counters counters) {
      forwarders.add(new Forwarder(options.name(), sink, counters));
      return forwarders.getLast();
    }

    Forwarder inward() {
      return forwarder(localSink, received);
    }

    RetainedCopy outwardCopy(Sink remote, UnaryOperator<Incoming> prepare) {
      Forwarder out = forwarder(remote, sent);
      return new RetainedCopy(state, drops, one -> out.forward(prepare.apply(one)), ended);
    }

    void close() {
      consumers.forEach(Consumer::close);
      forwarders.forEach(Forwarder::close);
      repair.disconnected();
    }
  }

  /** Forwards until the connection fails or the bridge is closed, and returns the reason. */
  private String connection() {
    Link link = new Link();
    CompletableFuture<String> ended = link.ended;
    current = ended;
    if (closed.isDone()) {
      return "";
    }
    try {
      if (options.remote() instanceof Remote.Blip(var how)) {
        try (BlipMQ remote = BlipMQ.connect(watched(how))) {
          exchange(remote, link);
        }
      } else {
        Forwarder in = link.inward();
        try (MqttConnection remote = session.orElseThrow().connect(one -> take(one, in), ended)) {
          sendRetained(remote.sink(), link);
          CompletableFuture.anyOf(remote.subscribe(), ended).join();
          forward(remote.sink(), link);
          ended.join();
        }
      }
    } catch (IOException | BlipException e) {
      ended.complete(String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      // An unexpected error is reported like any other, and the bridge reconnects.
      ended.complete(e.toString());
    } finally {
      link.close();
    }
    return ended.join();
  }

  /** Forwards in both directions between BlipMQ brokers, until the link has ended. */
  private void exchange(BlipMQ remote, Link link) {
    Sink sink = new BlipSink(remote, warnings, link.ended);
    remoteGroups.claim(remote);
    remoteGroups.create(remote);
    sendRetained(sink, link);
    remoteGroups.fetchRetained(
        remote,
        new RetainedCopy(state, drops, link.inward()::forward, link.ended),
        repair::isAhead,
        this::established);
    for (String pattern : inbound.subscribed()) {
      consume(remote, pattern, link.inward(), UnaryOperator.identity(), link);
    }
    forward(sink, link);
    new UnusedGroups(remote, options.group(), true, warnings)
        .watch(former(inbound.subscribed(), RemoteGroups.FETCHED_NOTE), link.ended);
    link.ended.join();
  }

  /**
   * Sends the retained messages that predate the bridge. This happens only once, because a repeat
   * could replace newer remote values. It happens before anything is received, so that both sides
   * end up with the local value.
   */
  private void sendRetained(Sink remote, Link link) {
    // Not tracked: the digests have these values already, and must keep them through a cut.
    RetainedCopy copy = link.outwardCopy(remote, UnaryOperator.identity());
    for (String pattern : options.out()) {
      copy.all(
          SENT_NOTE + pattern,
          after -> state.retained(pattern, after, RetainedCopy.PAGE),
          (topic, value) -> repair.copies(topic, value, inbound.matches(topic)),
          this::established);
    }
  }

  /**
   * Returns the options of a client that outlasts any outage. It keeps the messages in flight, and
   * resends them in a way that lets the broker discard duplicates.
   */
  private ConnectOptions watched(ConnectOptions how) {
    return how.withReconnectLimit(ConnectorGroups.FOREVER)
        .withListener(event -> {
          if (event instanceof ConnectionEvent.Disconnected) {
            remoteGroups.unreachable();
          }
          outage =
              switch (event) {
                case ConnectionEvent.Connected ignored -> Optional.empty();
                case ConnectionEvent.Disconnected lost -> Optional.of(lost.why());
              };
          if (connected) {
            outage.ifPresentOrElse(this::logInterrupted, this::logConnected);
          }
          how.listener().ifPresent(listener -> listener.accept(event));
        });
  }

  private void logInterrupted(String reason) {
    LOG.warn("event=bridge_interrupted bridge={} reason=\"{}\"", options.name(), reason);
  }

  private void logConnected() {
    LOG.info("event=bridge_connected bridge={}", options.name());
  }

  /** Starts the outgoing direction. */
  private void forward(Sink remote, Link link) {
    if (!link.ended.isDone()) {
      for (String pattern : options.out()) {
        consume(local, pattern, link.forwarder(remote, sent), this::outgoing, link);
      }
      RetainedCopy copy = link.outwardCopy(remote, repair::track);
      repair.connected((topic, value) -> {
        var ignored = copy.one(topic, value);
      });
      established();
    }
  }

  private Incoming outgoing(Incoming one) {
    Message message = state.withTrueAge(one.message());
    return repair.track(new Incoming(one.topic(), message, one.id(), one.settled(), one.refused()));
  }

  private void established() {
    if (failure.isPresent()) {
      logConnected();
    }
    failure = Optional.empty();
    connected = true;
  }

  private void consume(
      BlipMQ from, String pattern, Forwarder to, UnaryOperator<Incoming> prepare, Link link) {
    // A broker in this process delivers on demand, so the forwarder can decide how much to hold.
    SubscribeOptions how =
        from instanceof BrokerTables<?> ? group.withPrefetch(Forwarder.MAX_PREFETCH) : group;
    Consumer consumer = ConnectorGroups.join(from, pattern, how, GroupSettings.unchanged());
    link.consumers.add(consumer);
    Thread.ofVirtual()
        .name("blipmq-bridge-" + options.name())
        .start(() -> {
          try {
            for (Delivery delivery : consumer) {
              to.forward(prepare.apply(incoming(consumer, delivery)));
              to.awaitRoom();
            }
            link.ended.complete("the subscription to " + pattern + " has ended");
          } catch (BlipException e) {
            link.ended.complete(String.valueOf(e.getMessage()));
          }
        });
  }

  private Incoming incoming(Consumer consumer, Delivery delivery) {
    return new Incoming(
        delivery.topic(),
        delivery.message(),
        List.of(delivery.topic(), delivery.partition(), delivery.offset()),
        () -> consumer.ack(delivery),
        delivery.message().qos() == QoS.AT_MOST_ONCE
            ? reason -> drops.add(delivery.topic(), reason)
            : reason -> consumer.reject(delivery, reason));
  }

  /** Forwards a message from an MQTT broker, or refuses and reports it. */
  private void take(Incoming incoming, Forwarder in) {
    Incoming reported =
        new Incoming(
            incoming.topic(),
            incoming.message(),
            incoming.id(),
            incoming.settled(),
            reason -> {
              drops.add(incoming.topic(), reason);
              incoming.refused().accept(reason);
            });
    if (incoming.isRetained() && repair.supersedes(incoming.topic())) {
      incoming.settled().run();
    } else if (inbound.matches(incoming.topic())) {
      in.forward(reported);
    } else {
      received.refused().increment();
      reported
          .refused()
          .accept(
              "it matches no \"in\" pattern, so the session may still have a subscription of an"
                  + " earlier configuration");
    }
  }

  /**
   * Stops forwarding and disconnects, without waiting for a connection attempt in progress. The
   * local broker stays open. Messages in transit may arrive a second time when the bridge is next
   * started. Closing it again has no effect.
   */
  @Override
  public void close() {
    boolean first = closed.complete(null);
    current.complete("");
    if (connected) {
      stopped.join();
    }
    if (first) {
      repair.close();
    }
  }
}
