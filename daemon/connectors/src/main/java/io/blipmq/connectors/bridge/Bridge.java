package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BridgeClient;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.Printable;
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
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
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
  private static final Duration MAX_RECONNECT_WAIT = Duration.ofSeconds(30);
  private static final Duration STORE_INTERVAL = Duration.ofSeconds(10);

  /** The notes of the copies of retained messages; the rest of a name is a pattern. */
  private static final String SENT_NOTE = "retained ";

  /** Long, because the reports that extend it can be late on a poor link. */
  private static final Duration ACK_DEADLINE = Duration.ofHours(1);

  private static final int MANY_RETRIES = BridgeClient.MAX_RETRIES;

  private final BlipMQ local;
  private final BridgeOptions options;
  private final InboundPatterns inbound;
  private final SubscribeOptions group;
  private final Forwarder.Counters sent = new Forwarder.Counters();
  private final Forwarder.Counters received = new Forwarder.Counters();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final ValueOrder sentValues = new ValueOrder();
  private final ValueOrder receivedValues = new ValueOrder();
  private final BridgeState state;
  private final Warnings warnings;
  private final Drops drops;
  private final RetainedRepair repair;
  private final RemoteGroups remoteGroups;
  private final Optional<MqttSession> session;
  private final NameWatch nameWatch;
  private final Flusher flusher;
  private final Optional<Mirror> mirror;

  /** The {@code in} patterns that have a group on a remote BlipMQ. A mirror has none. */
  private final List<String> fetched;

  /** The connection for the groups, which a mirror needs only for {@code out}. */
  private final ConnectionLoop loop;

  /** The connections that this bridge runs. */
  private final List<ConnectionLoop> loops = new ArrayList<>();

  /** The outgoing stages of the latest connection; see {@link Flusher#flush}. */
  private volatile List<Supplier<BooleanSupplier>> stages = List.of();

  private Bridge(BlipMQ local, BridgeOptions options, MqttOptions mqtt, boolean mirrors) {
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
    this.fetched = mirrors || session.isPresent() ? List.of() : inbound.subscribed();
    this.remoteGroups = new RemoteGroups(fetched, group, state, warnings);
    this.nameWatch = new NameWatch(options.name(), warnings);
    this.flusher = new Flusher(local, options, group, sent, closed, warnings);
    this.loop = new ConnectionLoop(options.name(), MAX_RECONNECT_WAIT);
    if (mirrors && options.remote() instanceof Remote.Blip(var source)) {
      var writer = new MirrorWriter(options.name(), local, state, drops, received);
      this.mirror =
          Optional.of(new Mirror(options.name(), source, inbound.subscribed(), writer, warnings));
    } else {
      this.mirror = Optional.empty();
    }
    mirror.ifPresent(one -> loops.add(one.loop));
    // A bridge that has become a mirror still reports the groups that it has left at the source.
    if (!mirrors || !options.out().isEmpty() || !state.names(RemoteGroups.FETCHED_NOTE).isEmpty()) {
      loops.add(loop);
    }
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
    return new Bridge(local, options, mqtt, false).begin();
  }

  /**
   * Starts a bridge that mirrors its {@code in} topics, without waiting for the remote broker.
   * Their messages arrive in the order of publication, their retained values follow the remote
   * broker's, and each loss on the way is a {@linkplain io.blipmq.api.Gap gap} for the local
   * subscribers. The remote broker keeps no backlog for a mirror that is not running, and any
   * number of mirrors can have the same options. The {@code out} topics cross as with any bridge.
   *
   * @throws BlipException.InvalidRequest if the local broker is in another process, or as {@link
   *     BridgeOptions#checkMirror} does
   */
  public static Bridge mirror(BlipMQ local, BridgeOptions options) {
    options.checkMirror();
    return new Bridge(local, options, MqttOptions.defaults(), true).begin();
  }

  private Bridge begin() {
    for (String pattern : options.out()) {
      // Creates the group, so that messages wait for it while the remote broker is unreachable.
      local.subscribe(pattern, group.withPrefetch(0)).close();
    }
    reportUnusablePatterns();
    remoteGroups.started();
    repair.start(closed);
    new UnusedGroups(local, options.group(), false, warnings)
        .watch(former(options.out(), RetainedRepair.PATTERN_NOTE, SENT_NOTE), closed);
    mirror.ifPresent(one -> one.start(closed));
    if (loops.contains(loop)) {
      loop.start(this::connection, this::failed);
    }
    return this;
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
    Optional<String> reason = loops.stream().flatMap(one -> one.failure().stream()).findFirst();
    return new BridgeStats(
        reason.isEmpty() && loops.stream().allMatch(ConnectionLoop::isUp),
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

  /**
   * Returns whether the local broker should get new subscribers. For a {@linkplain #mirror(BlipMQ,
   * BridgeOptions) mirror}, that is false until it has copied the retained values, and once it has
   * been disconnected for ten seconds. For any other bridge, it is always true.
   */
  public boolean isReady() {
    return mirror.map(Mirror::isReady).orElse(true);
  }

  /**
   * Returns how far a mirror is behind its source, to within a few seconds; empty for any other
   * bridge. While messages keep coming, this relies on their creation times.
   */
  public Optional<Duration> lag() {
    return mirror.map(one -> one.lag.current());
  }

  /**
   * Waits until the remote broker has every {@code out} message that the local broker has confirmed
   * so far, at either QoS. It does not wait for delayed messages that are not due.
   *
   * @return true if they have all crossed, except those whose loss an earlier call has reported.
   *     False if the time ran out or the bridge was closed first; the rest then stays in the local
   *     broker.
   * @throws IllegalStateException once, after a message was refused, was dropped or has expired,
   *     and once after a start if the local broker still has dead letters of this bridge
   * @throws BlipException if the local broker is closed
   */
  public boolean flush(Duration timeout) throws InterruptedException {
    loop.hurry();
    Supplier<BooleanSupplier> firstCopy = () -> this::hasSentRetained;
    return flusher.flush(
        timeout, () -> Stream.concat(stages.stream(), Stream.of(firstCopy)).toList());
  }

  private boolean hasSentRetained() {
    return options.out().stream()
        .allMatch(pattern ->
            state.get(SENT_NOTE + pattern).equals(RetainedCopy.ALL_SENT)
                || state.retained(pattern, "", 1).isEmpty());
  }

  /** Notes a failed connection, and returns whether the next one should follow soon. */
  private boolean failed() {
    remoteGroups.unreachable();
    session.ifPresent(MqttSession::failed);
    return session.filter(mqtt -> mqtt.reconnectsSoon).isPresent();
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
    final CompletableFuture<String> ended;
    final List<Consumer> consumers = new ArrayList<>();
    final List<Forwarder> forwarders = new ArrayList<>();
    final BlipSink localSink;

    Link(CompletableFuture<String> ended) {
      this.ended = ended;
      this.localSink = new BlipSink(local, warnings, ended);
    }

    Forwarder forwarder(Sink sink, Forwarder.Counters counters) {
      forwarders.add(new Forwarder(options.name(), sink, counters));
      return forwarders.getLast();
    }

    Consumer join(BlipMQ broker, String pattern, SubscribeOptions how) {
      consumers.add(ConnectorGroups.join(broker, pattern, how, GroupSettings.unchanged()));
      return consumers.getLast();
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

  /** Forwards until the connection fails or the bridge is closed. */
  private void connection(CompletableFuture<String> ended) {
    Link link = new Link(ended);
    try {
      if (options.remote() instanceof Remote.Blip(var how)) {
        try (BlipMQ remote = loop.connect(how, this::changed)) {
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
    } catch (IOException | RuntimeException e) {
      ended.complete(ConnectionLoop.reason(e));
    } finally {
      link.close();
    }
  }

  private void changed(ConnectionEvent event) {
    switch (event) {
      case ConnectionEvent.Connected ignored -> nameWatch.wake();
      case ConnectionEvent.Disconnected ignored -> remoteGroups.unreachable();
    }
  }

  /** Forwards in both directions between BlipMQ brokers, until the link has ended. */
  private void exchange(BlipMQ remote, Link link) {
    Sink sink = new BlipSink(remote, warnings, link.ended);
    link.localSink.reviseRounds(round -> receivedValues.revise(remote, round));
    remoteGroups.claim(remote);
    if (mirror.isEmpty()) {
      nameWatch.start(
          ConnectionLoop.client(remote), link.ended, () -> remoteGroups.claimWithNewToken(remote));
    }
    remoteGroups.create(remote);
    remoteGroups.recover(remote);
    ConnectionLoop.client(remote).beforeResubscribing(() -> remoteGroups.recover(remote));
    sendRetained(sink, link);
    remoteGroups.fetchRetained(
        remote,
        new RetainedCopy(state, drops, link.inward()::forward, link.ended),
        repair::isAhead,
        loop::established);
    fetched.forEach(pattern -> receive(remote, pattern, link));
    forward(sink, link);
    new UnusedGroups(remote, options.group(), true, warnings)
        .watch(former(fetched, RemoteGroups.FETCHED_NOTE), link.ended);
    do {
      Waits.atMost(STORE_INTERVAL, link.ended);
      remoteGroups.store();
    } while (!link.ended.isDone());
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
          loop::established);
    }
  }

  /** Starts the outgoing direction. */
  private void forward(Sink remote, Link link) {
    if (!link.ended.isDone()) {
      stages = new CopyOnWriteArrayList<>();
      options.out().forEach(pattern -> send(remote, pattern, link));
      RetainedCopy copy = link.outwardCopy(remote, repair::track);
      repair.connected((topic, value) -> {
        var ignored = copy.one(topic, value);
      });
      loop.established();
    }
  }

  private void send(Sink remote, String pattern, Link link) {
    // A broker in this process delivers on demand, so the forwarder can decide how much to hold.
    boolean embedded = local instanceof BrokerTables<?>;
    SubscribeOptions how = embedded ? group.withPrefetch(Forwarder.MAX_PREFETCH) : group;
    Forwarder to = link.forwarder(remote, sent);
    // A remote consumer gets messages as soon as it has joined, so its barrier must exist before.
    GroupReader reader = new GroupReader(embedded, link.ended);
    stages.addAll(List.of(reader::barrier, to::barrier));
    Consumer consumer = link.join(local, pattern, how);
    reader.start(
        consumer,
        delivery -> {
          long ttlMillis = state.ttlMillis(delivery.topic(), delivery.message());
          Message message =
              ttlMillis == 0 ? delivery.message() : state.withTrueAge(delivery.message());
          Incoming next = incoming(consumer, delivery, message, ttlMillis);
          to.forward(repair.track(sentValues.revise(local, List.of(next)).getFirst()));
          to.awaitRoom();
        });
  }

  private void receive(BlipMQ remote, String pattern, Link link) {
    Forwarder to = link.inward();
    Consumer consumer = link.join(remote, pattern, group);
    new GroupReader(false, link.ended)
        .start(
            consumer,
            delivery -> {
              if (remoteGroups.admit(pattern, delivery)) {
                to.forward(
                    incoming(
                        consumer, delivery, delivery.message(), delivery.message().ttlMillis()));
                to.awaitRoom();
              } else {
                consumer.ack(delivery);
              }
            });
  }

  private Incoming incoming(Consumer consumer, Delivery delivery, Message message, long ttlMillis) {
    return new Incoming(
        delivery.topic(),
        message,
        new Incoming.Place(delivery.topic(), delivery.partition(), delivery.offset()),
        () -> consumer.ack(delivery),
        reason -> drops.refuse(consumer, delivery, reason),
        Incoming.deadlineNanos(message, ttlMillis));
  }

  /** Forwards a message from an MQTT broker, or refuses and reports it. */
  private void take(Incoming incoming, Forwarder in) {
    Incoming reported =
        incoming.with(
            incoming.message(),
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
    loops.forEach(ConnectionLoop::close);
    if (first) {
      repair.close();
    }
  }
}
