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
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.RetainedSource;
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
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Forwards messages between a local and a remote broker until it is closed. Instances are
 * thread-safe.
 *
 * <p>Each message arrives at least once, and messages with the same topic and key stay in order.
 * While the destination is unreachable, messages wait in the journal of the source broker. After a
 * failure, the bridge disconnects, reconnects, and resends everything that was not confirmed.
 */
public final class Bridge implements AutoCloseable {
  private static final Logger LOG = Logger.of(Bridge.class);
  private static final long FIRST_WAIT_MILLIS = 250;
  private static final long MAX_WAIT_MILLIS = 30_000;
  private static final int RETAINED_PAGE = 256;

  /**
   * Recorded in place of the last copied topic once the copy is complete. It is not a valid topic.
   */
  private static final String ALL_SENT = "#";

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
    this.session =
        options.remote() instanceof Remote.Mqtt remote
            ? Optional.of(new MqttSession(remote, mqtt, options, state, warnings))
            : Optional.empty();
    this.group =
        SubscribeOptions.group(options.group())
            .from(new StartPosition.Latest())
            .withAckDeadline(ACK_DEADLINE)
            .withMaxRetries(MANY_RETRIES);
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

  /** Forwards until the connection fails or the bridge is closed, and returns the reason. */
  private String connection() {
    CompletableFuture<String> ended = new CompletableFuture<>();
    current = ended;
    if (closed.isDone()) {
      return "";
    }
    List<Consumer> consumers = new ArrayList<>();
    try {
      if (options.remote() instanceof Remote.Blip(var how)) {
        try (BlipMQ remote = BlipMQ.connect(watched(how))) {
          sendRetained(new BlipSink(remote, ended), ended);
          fetchRetained(remote, ended);
          for (String pattern : inbound.subscribed()) {
            consumers.add(consume(remote, pattern, Delivery::message, inward(ended), ended));
          }
          forward(() -> new BlipSink(remote, ended), consumers, ended);
        }
      } else {
        Forwarder in = inward(ended);
        try (MqttConnection remote = session.orElseThrow().connect(one -> take(one, in), ended)) {
          sendRetained(remote.sink(), ended);
          CompletableFuture.anyOf(remote.subscribe(), ended).join();
          forward(remote::sink, consumers, ended);
        }
      }
    } catch (IOException | BlipException e) {
      ended.complete(String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      // An unexpected error is reported like any other, and the bridge reconnects.
      ended.complete(e.toString());
    } finally {
      consumers.forEach(Consumer::close);
    }
    return ended.join();
  }

  private Forwarder inward(CompletableFuture<String> ended) {
    return new Forwarder(options.name(), new BlipSink(local, ended), received);
  }

  /**
   * Sends the retained messages that predate the bridge. This happens only once, because a repeat
   * could replace newer remote values. It happens before anything is received, so that both sides
   * end up with the local value.
   */
  private void sendRetained(Sink remote, CompletableFuture<String> ended) {
    Forwarder out = new Forwarder(options.name(), remote, sent);
    for (String pattern : options.out()) {
      copy(
          "retained " + pattern,
          after -> state.retained(pattern, after, RETAINED_PAGE),
          out,
          ended);
    }
  }

  /**
   * Fetches another BlipMQ's retained messages that predate the bridge, also only once. The group
   * is created before the copy and consumed after it, so no change is missed and the newest value
   * arrives last.
   */
  private void fetchRetained(BlipMQ remote, CompletableFuture<String> ended) {
    for (String pattern : inbound.subscribed()) {
      String note = "fetched " + pattern;
      if (state.isKept() && !state.get(note).equals(ALL_SENT)) {
        ConnectorGroups.join(remote, pattern, group.withPrefetch(0), GroupSettings.unchanged())
            .close();
        copy(note, after -> retainedPage(remote, pattern, after), inward(ended), ended);
      }
    }
  }

  @SuppressWarnings("unchecked") // a broker retains messages
  private List<Map.Entry<String, Message>> retainedPage(
      BlipMQ remote, String pattern, String after) {
    try {
      return remote.admin() instanceof RetainedSource<?> source
          ? ((RetainedSource<Message>) source).retained(pattern, after, RETAINED_PAGE)
          : List.of();
    } catch (BlipException.InvalidRequest e) {
      // An older broker does not know the operation.
      LOG.info(
          "event=bridge_retained_not_fetched bridge={} reason=\"{}\"",
          options.name(),
          e.getMessage());
      return List.of();
    }
  }

  /** Copies retained messages page by page, and records the last copied topic in a note. */
  private void copy(
      String note,
      Function<String, List<Map.Entry<String, Message>>> pages,
      Forwarder to,
      CompletableFuture<String> ended) {
    for (String after = state.get(note); !after.equals(ALL_SENT); after = state.get(note)) {
      List<Map.Entry<String, Message>> page = pages.apply(after);
      var answers = page.stream().map(each -> copy(to, each.getKey(), each.getValue()));
      var all = CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new));
      CompletableFuture.anyOf(all, ended).join();
      if (ended.isDone()) {
        return;
      }
      state.put(note, page.isEmpty() ? ALL_SENT : page.getLast().getKey());
      if (page.size() == RETAINED_PAGE) {
        established();
      }
    }
  }

  private CompletableFuture<Void> copy(Forwarder to, String topic, Message message) {
    CompletableFuture<Void> answered = new CompletableFuture<>();
    long ttl = message.ttlMillis();
    if (ttl > 0 && message.createdMillis() + ttl <= System.currentTimeMillis()) {
      return CompletableFuture.completedFuture(null);
    }
    to.forward(
        new Incoming(
            topic,
            message.toBuilder().qos(QoS.AT_LEAST_ONCE).build(),
            topic,
            () -> answered.complete(null),
            reason -> {
              dropped(topic, reason);
              answered.complete(null);
            }));
    return answered;
  }

  /** Reports a refused message that cannot become a dead letter, because it has no group. */
  private void dropped(String topic, String reason) {
    warnings.raise(
        "message-dropped",
        "A message on " + topic + " was dropped: " + reason + ". Correct it at its source.",
        Duration.ofHours(1));
  }

  private ConnectOptions watched(ConnectOptions how) {
    return how.withListener(event -> {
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

  private void forward(
      Supplier<Sink> remote, List<Consumer> consumers, CompletableFuture<String> ended) {
    if (!ended.isDone()) {
      for (String pattern : options.out()) {
        Forwarder out = new Forwarder(options.name(), remote.get(), sent);
        consumers.add(consume(local, pattern, one -> state.withTrueAge(one.message()), out, ended));
      }
      established();
      ended.join();
    }
  }

  private void established() {
    if (failure.isPresent()) {
      logConnected();
    }
    failure = Optional.empty();
    connected = true;
  }

  private Consumer consume(
      BlipMQ from,
      String pattern,
      Function<Delivery, Message> message,
      Forwarder forwarder,
      CompletableFuture<String> ended) {
    Consumer consumer = ConnectorGroups.join(from, pattern, group, GroupSettings.unchanged());
    Thread.ofVirtual()
        .name("blipmq-bridge-" + options.name())
        .start(() -> {
          try {
            for (Delivery delivery : consumer) {
              forwarder.forward(
                  new Incoming(
                      delivery.topic(),
                      message.apply(delivery),
                      List.of(delivery.topic(), delivery.partition(), delivery.offset()),
                      () -> consumer.ack(delivery),
                      reason -> consumer.reject(delivery, reason)));
            }
            ended.complete("the subscription to " + pattern + " has ended");
          } catch (BlipException e) {
            ended.complete(String.valueOf(e.getMessage()));
          }
        });
    return consumer;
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
              dropped(incoming.topic(), reason);
              incoming.refused().accept(reason);
            });
    if (inbound.matches(incoming.topic())) {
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
    closed.complete(null);
    current.complete("");
    if (connected) {
      stopped.join();
    }
  }
}
