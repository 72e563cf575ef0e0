package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BridgeClient;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.connectors.group.ConnectorGroups;
import io.blipmq.connectors.group.Waits;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Runs one connection after another on its own thread, and knows their state. Any thread. */
final class ConnectionLoop {
  private static final Logger LOG = Logger.of(Bridge.class);
  private static final long FIRST_WAIT_MILLIS = 250;

  /** After a connection that lasted this long, the reconnect backoff starts again. */
  private static final Duration STABLE_CONNECTION = Duration.ofSeconds(5);

  private final String bridge;
  private final Duration maxWait;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();

  /** Completing this with a reason ends the current connection. */
  private volatile CompletableFuture<String> current = new CompletableFuture<>();

  private volatile CompletableFuture<Void> hurried = new CompletableFuture<>();
  private volatile boolean closed;
  private volatile boolean connected;
  private volatile long interruptedNanos;
  private volatile Optional<String> failure = Optional.empty();

  /** Why the remote BlipMQ's client is reconnecting; that does not end the loop's connection. */
  private volatile Optional<String> outage = Optional.empty();

  /** The work of one connection. */
  @FunctionalInterface
  interface Connection {
    /** Connects, and returns once the future has been completed with a reason. */
    void run(CompletableFuture<String> ended) throws IOException, InterruptedException;
  }

  ConnectionLoop(String bridge, Duration maxWait) {
    this.bridge = bridge;
    this.maxWait = maxWait;
  }

  /**
   * Starts connecting.
   *
   * @param failed runs after each failure, and returns whether the backoff starts again
   */
  void start(Connection connection, BooleanSupplier failed) {
    Supervisor.startDuty(
        "blipmq-bridge-" + bridge,
        () -> {
          run(connection, failed);
          stopped.complete(null);
        });
  }

  private void run(Connection connection, BooleanSupplier failed) {
    long waitMillis = FIRST_WAIT_MILLIS;
    try {
      while (!closed) {
        long before = System.nanoTime();
        hurried = new CompletableFuture<>();
        String reason = Printable.of(attempt(connection));
        if (closed) {
          return;
        }
        if (failure.isEmpty()) {
          logInterrupted(reason);
        }
        boolean soon = failed.getAsBoolean();
        noteInterruption();
        failure = Optional.of(reason);
        connected = false;
        if (soon || System.nanoTime() - before > STABLE_CONNECTION.toNanos()) {
          waitMillis = FIRST_WAIT_MILLIS;
        }
        Waits.atMost(Duration.ofMillis(waitMillis), hurried);
        waitMillis = Math.min(2 * waitMillis, maxWait.toMillis());
      }
    } finally {
      connected = false;
    }
  }

  private String attempt(Connection connection) {
    CompletableFuture<String> ended = new CompletableFuture<>();
    current = ended;
    if (closed) {
      return "";
    }
    try {
      connection.run(ended);
    } catch (IOException | InterruptedException | RuntimeException e) {
      ended.complete(reason(e));
    } catch (Error e) {
      ended.complete(reason(e));
      Supervisor.taskFailed("bridge", e);
    }
    return ended.join();
  }

  /** Describes a failure. An unexpected one is reported like any other. */
  static String reason(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException
            ? Objects.requireNonNullElse(failure.getCause(), failure)
            : failure;
    return cause instanceof BlipException || cause instanceof IOException
        ? String.valueOf(cause.getMessage())
        : cause.toString();
  }

  /**
   * Returns a client that outlasts any outage. It keeps the messages in flight, and resends them in
   * a way that lets the broker discard duplicates.
   */
  BlipMQ connect(ConnectOptions how, Consumer<ConnectionEvent> listener) {
    BlipMQ remote =
        BlipMQ.connect(
            how.withReconnectLimit(ConnectorGroups.FOREVER)
                .withListener(event -> {
                  listener.accept(event);
                  noteInterruption();
                  outage =
                      switch (event) {
                        case ConnectionEvent.Connected ignored -> Optional.empty();
                        case ConnectionEvent.Disconnected lost -> Optional.of(lost.why());
                      };
                  if (connected) {
                    outage.ifPresentOrElse(this::logInterrupted, this::logConnected);
                  }
                  how.listener().ifPresent(own -> own.accept(event));
                }));
    if (closed) {
      // The bridge's successor may be preparing the same groups.
      remote.close();
      throw new BlipException.Closed("the bridge was closed while it connected");
    }
    return remote;
  }

  /** Returns the operations for bridges of a client from {@link #connect}. */
  @SuppressWarnings("unchecked") // a client has the API's options and consumers
  static BridgeClient<SubscribeOptions, io.blipmq.api.Consumer> client(BlipMQ remote) {
    return (BridgeClient<SubscribeOptions, io.blipmq.api.Consumer>) remote;
  }

  private void noteInterruption() {
    if (isUp()) {
      interruptedNanos = System.nanoTime();
    }
  }

  /** Notes that the current connection has begun to carry messages. */
  void established() {
    if (failure.isPresent()) {
      logConnected();
    }
    interruptedNanos = System.nanoTime();
    failure = Optional.empty();
    connected = true;
  }

  boolean isUp() {
    return connected && failure().isEmpty();
  }

  /** Returns whether there was a connection within a time. Requires that one was established. */
  boolean wasUpWithin(Duration time) {
    return !closed && (isUp() || System.nanoTime() - interruptedNanos < time.toNanos());
  }

  Optional<String> failure() {
    return failure.or(() -> outage);
  }

  /** Skips the current or next pause between two attempts. */
  void hurry() {
    hurried.complete(null);
  }

  private void logInterrupted(String reason) {
    LOG.warn("event=bridge_interrupted bridge={} reason=\"{}\"", bridge, reason);
  }

  private void logConnected() {
    LOG.info("event=bridge_connected bridge={}", bridge);
  }

  /** Ends the connection, without waiting for an attempt in progress. */
  void close() {
    closed = true;
    current.complete("");
    hurry();
    if (connected) {
      stopped.join();
    }
  }
}
