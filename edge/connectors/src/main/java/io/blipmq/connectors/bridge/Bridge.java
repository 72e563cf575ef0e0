package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicName;
import io.blipmq.api.spi.Logger;
import io.blipmq.connectors.group.ConnectorGroups;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Moves messages between this program's broker and another one, until it is closed. Any thread.
 *
 * <p>Each message arrives at least once, and those of one topic and key in order. While the other
 * broker is away, messages wait in the journal of the one that they come from. When something
 * fails, the bridge lets go of everything and begins again with what has not been confirmed.
 */
public final class Bridge implements AutoCloseable {
  private static final Logger LOG = Logger.of(Bridge.class);
  private static final Duration FIRST_WAIT = Duration.ofMillis(250);
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(30);

  /** A connection that lasted so long was a good one. */
  private static final Duration GOOD = Duration.ofSeconds(5);

  /** For an older broker, which does not extend deadlines while the other one is away. */
  private static final Duration ACK_DEADLINE = Duration.ofHours(1);

  private static final int MANY_RETRIES = 1_000_000;

  private final BlipMQ local;
  private final BridgeOptions options;
  private final SubscribeOptions group;
  private final Forwarder.Tally sent = new Forwarder.Tally();
  private final Forwarder.Tally received = new Forwarder.Tally();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile boolean connected;
  private volatile Optional<String> failure = Optional.empty();

  /** Why the client of another BlipMQ is reconnecting, which it does without failing. */
  private volatile Optional<String> outage = Optional.empty();

  private Bridge(BlipMQ local, BridgeOptions options) {
    this.local = local;
    this.options = options;
    this.group =
        SubscribeOptions.group(options.group())
            .from(new StartPosition.Latest())
            .withAckDeadline(ACK_DEADLINE)
            .withMaxRetries(MANY_RETRIES);
  }

  /**
   * Begins to forward what is published from now on, or, if there has been a bridge of that name,
   * from where it was. Does not wait for the other broker.
   *
   * @throws BlipException if the local broker refuses the groups
   */
  public static Bridge start(BlipMQ local, BridgeOptions options) {
    Bridge bridge = new Bridge(local, options);
    for (String pattern : options.out()) {
      // Whatever comes while the other broker is away waits for this group.
      local.subscribe(pattern, bridge.group.withPrefetch(0)).close();
    }
    Thread.ofVirtual().name("blipmq-bridge-" + options.name()).start(bridge::run);
    return bridge;
  }

  /** How it is doing. */
  public BridgeStats stats() {
    Optional<String> reason = failure.or(() -> outage);
    return new BridgeStats(
        connected && reason.isEmpty(),
        sent.forwarded().sum(),
        received.forwarded().sum(),
        sent.refused().sum() + received.refused().sum(),
        reason);
  }

  private void run() {
    Duration wait = FIRST_WAIT;
    try {
      while (!closed.isDone()) {
        long before = System.nanoTime();
        String reason = connection();
        connected = false;
        if (closed.isDone()) {
          return;
        }
        if (failure.isEmpty()) {
          logInterrupted(reason);
        }
        failure = Optional.of(reason);
        boolean good = System.nanoTime() - before > GOOD.toNanos();
        wait = good ? FIRST_WAIT : wait;
        rest(wait);
        wait =
            wait.multipliedBy(2).compareTo(LONGEST_WAIT) > 0 ? LONGEST_WAIT : wait.multipliedBy(2);
      }
    } finally {
      ended.complete(null);
    }
  }

  private void rest(Duration time) {
    try {
      closed.get(time.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      // Long enough.
    } catch (InterruptedException | ExecutionException e) {
      throw new IllegalStateException("nobody interrupts this thread, or ends it so", e);
    }
  }

  /** Forwards until something fails, and returns what, or until this is closed. */
  private String connection() {
    CompletableFuture<Throwable> failed = new CompletableFuture<>();
    List<Consumer> consumers = new ArrayList<>();
    Forwarder in = new Forwarder(options.name(), new BlipSink(local), received, failed::complete);
    try {
      switch (options.remote()) {
        case Remote.Blip(var how) -> {
          try (BlipMQ remote = BlipMQ.connect(watched(how))) {
            options.in().forEach(pattern -> consumers.add(consume(remote, pattern, in, failed)));
            forward(new BlipSink(remote), consumers, failed);
          }
        }
        case Remote.Mqtt mqtt -> {
          try (MqttConnection remote =
              MqttConnection.open(
                  mqtt,
                  options.group(),
                  options.in(),
                  incoming -> take(incoming, in),
                  failed::complete)) {
            forward(remote, consumers, failed);
          }
        }
      }
      return failed.isDone() ? String.valueOf(failed.join().getMessage()) : "";
    } catch (IOException | BlipException e) {
      return String.valueOf(e.getMessage());
    } catch (RuntimeException e) {
      // Whatever it is, it is seen, and the bridge goes on.
      return e.toString();
    } finally {
      consumers.forEach(Consumer::close);
    }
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
    LOG.warn("event=bridge_interrupted bridge={} reason={}", options.name(), reason);
  }

  private void logConnected() {
    LOG.info("event=bridge_connected bridge={}", options.name());
  }

  private void forward(Sink remote, List<Consumer> consumers, CompletableFuture<Throwable> failed) {
    Forwarder out = new Forwarder(options.name(), remote, sent, failed::complete);
    options.out().forEach(pattern -> consumers.add(consume(local, pattern, out, failed)));
    connected = true;
    if (failure.isPresent()) {
      logConnected();
    }
    failure = Optional.empty();
    CompletableFuture.anyOf(failed, closed).join();
  }

  private Consumer consume(
      BlipMQ from, String pattern, Forwarder forwarder, CompletableFuture<Throwable> failed) {
    Consumer consumer = ConnectorGroups.join(from, pattern, group);
    Thread.ofVirtual()
        .name("blipmq-bridge-" + options.name())
        .start(() -> {
          try {
            for (Delivery delivery : consumer) {
              forwarder.forward(
                  new Incoming(
                      delivery.topic(),
                      delivery.message(),
                      () -> consumer.ack(delivery),
                      reason -> consumer.reject(delivery, reason)));
            }
            failed.complete(new BlipException.Closed("the group of " + pattern + " has ended"));
          } catch (BlipException e) {
            failed.complete(e);
          }
        });
    return consumer;
  }

  /** The session may still have subscriptions of an earlier configuration. */
  private void take(Incoming incoming, Forwarder in) {
    if (options.in().stream().anyMatch(each -> TopicName.matches(each, incoming.topic()))) {
      in.forward(incoming);
    } else {
      incoming.settled().run();
    }
  }

  /**
   * Lets go of both brokers, and does not wait for one that is only being connected to. What is on
   * its way may arrive again when it is started again. Idempotent.
   */
  @Override
  public void close() {
    closed.complete(null);
    if (connected) {
      ended.join();
    }
  }
}
