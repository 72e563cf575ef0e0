package io.blipmq.connectors.webhook;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.LeftUnsettledException;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.internal.WorkTracker;
import io.blipmq.api.spi.Logger;
import io.blipmq.connectors.group.ConnectorGroups;
import io.blipmq.connectors.group.Waits;
import io.blipmq.connectors.tls.PemTls;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * Sends each message of a group to an HTTP server until it is closed. Instances are thread-safe.
 *
 * <p>A 2xx response acknowledges the message. Anything else is a failed attempt, to which the
 * group's backoff, retries and dead letters apply; messages with the same key stay in order. After
 * a 429, 502 or 504, the whole webhook pauses. A 429 or 503 with {@code Retry-After} does not count
 * as an attempt. Neither does a 410, which stops the webhook. QoS 0 messages are sent only once.
 */
public final class Webhook implements AutoCloseable {
  private static final Logger LOG = Logger.of(Webhook.class);
  private static final Executor THREADS = task -> Supervisor.startTask("blipmq-webhook", task);

  /** With the default backoff, the retries span about three days. */
  private static final int RETRIES = 20;

  private static final Duration FIRST_BACKOFF = Duration.ofSeconds(1);
  private static final Duration MAX_BACKOFF = Duration.ofHours(12);

  /** The delay before rejoining the group after a failed join or an ended subscription. */
  private static final Duration REJOIN = Duration.ofSeconds(1);

  /** How long a dropped message is reported. */
  private static final Duration DROP_WARNING = Duration.ofHours(1);

  private final BlipMQ broker;
  private final String topic;
  private final SubscribeOptions group;
  private final GroupSettings defaults;
  private final Endpoint endpoint;
  private final HttpExchange server;
  private final LongAdder delivered = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final LongAdder dropped = new LongAdder();

  /** The QoS 0 messages that a pause has left unsent. The group does not take them back. */
  private final Queue<Delivery> unsent = new ConcurrentLinkedQueue<>();

  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final Supervisor supervisor = new Supervisor();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** The number of requests in progress. */
  private final AtomicInteger requests = new AtomicInteger();

  /** The number of pauses since the last success. */
  private final AtomicInteger pauses = new AtomicInteger();

  private volatile Optional<String> failure = Optional.empty();

  /** The end of the current pause, by {@link System#nanoTime}. */
  private volatile Optional<Long> pauseEndNanos = Optional.empty();

  private volatile Optional<String> gone = Optional.empty();
  private volatile Optional<Drop> lastDrop = Optional.empty();

  private record Drop(String topic, String reason, long nanos) {}

  /** A failed attempt; its text becomes the detail of a dead letter. */
  private static final class FailedAttempt extends IOException {
    private static final long serialVersionUID = 1;

    FailedAttempt(String reason) {
      super(reason);
    }

    @Override
    @SuppressWarnings("OverrideThrowableToString") // readers of dead letters need no class name
    public String toString() {
      return String.valueOf(getMessage());
    }
  }

  private Webhook(
      BlipMQ broker,
      String topic,
      SubscribeOptions group,
      GroupSettings defaults,
      Endpoint endpoint,
      HttpExchange server) {
    this.defaults = defaults;
    this.broker = broker;
    this.topic = topic;
    this.group = group;
    this.endpoint = endpoint;
    this.server = server;
  }

  /**
   * Joins the group and starts sending its messages.
   *
   * <p>Unless the options specify otherwise, a new group retries 20 times, starting after one
   * second. If the group has no {@linkplain GroupSettings#retryBackoffMax maximum backoff}, it is
   * set to 12 hours.
   *
   * @param topicOrPattern the topics to send; see {@link BlipMQ#subscribe}
   * @param group options that name a group; their filter, retries and backoff apply to the webhook
   * @throws BlipException.InvalidRequest if the options name no group, if the TLS files cannot be
   *     used, or for the reasons given in {@link BlipMQ#subscribe}
   */
  public static Webhook start(
      BlipMQ broker, String topicOrPattern, SubscribeOptions group, Endpoint endpoint) {
    return start(
        broker,
        topicOrPattern,
        group,
        endpoint,
        GroupSettings.unchanged()
            .withMaxRetries(RETRIES)
            .withRetryBackoff(FIRST_BACKOFF)
            .withRetryBackoffMax(MAX_BACKOFF));
  }

  /**
   * Like {@link #start(BlipMQ, String, SubscribeOptions, Endpoint)}, with other defaults for the
   * group. With {@link GroupSettings#unchanged()}, the broker's own defaults apply.
   *
   * @param defaults the settings of a new group, where the options have none
   */
  public static Webhook start(
      BlipMQ broker,
      String topicOrPattern,
      SubscribeOptions group,
      Endpoint endpoint,
      GroupSettings defaults) {
    if (group.group().isEmpty()) {
      throw new BlipException.InvalidRequest(
          "a webhook needs a group to keep track of its position");
    }
    int requests = endpoint.concurrency();
    SubscribeOptions options =
        group.withPrefetch(requests).withMaxProcessingTime(ConnectorGroups.FOREVER);
    HttpExchange server;
    try {
      server = new HttpExchange(endpoint, PemTls.renewing(endpoint.tls()));
    } catch (IOException e) {
      throw new BlipException.InvalidRequest(String.valueOf(e.getMessage()));
    }
    Webhook webhook = new Webhook(broker, topicOrPattern, options, defaults, endpoint, server);
    Consumer first = webhook.joinGroup();
    THREADS.execute(() -> webhook.run(first));
    return webhook;
  }

  private Consumer joinGroup() {
    return ConnectorGroups.join(broker, topic, group, defaults);
  }

  /** Returns the current state and counters of this webhook. */
  public WebhookStats stats() {
    return new WebhookStats(
        delivered.sum(),
        failed.sum(),
        gone.or(() -> failure),
        pauseLeft().map(Instant.now()::plus));
  }

  /**
   * Returns how many QoS 0 messages were not delivered, because their only request failed or the
   * webhook stopped first.
   */
  public long dropped() {
    return dropped.sum();
  }

  /**
   * Returns the current warnings, which can occur even while requests succeed. The keys are stable
   * codes, such as {@code paused} or {@code message-dropped}, and the values are human-readable
   * descriptions.
   */
  public Map<String, String> warnings() {
    Map<String, String> texts = new TreeMap<>();
    recentDrop()
        .ifPresent(drop ->
            texts.put(
                "message-dropped",
                Printable.of(
                    "A QoS 0 message on %s was dropped: %s. Dropped so far: %d. Use QoS 1 for messages that must arrive."
                        .formatted(drop.topic(), drop.reason(), dropped.sum()))));
    pauseLeft()
        .filter(left -> left.isPositive() && gone.isEmpty())
        .ifPresent(left ->
            texts.put(
                "paused",
                "The server is busy, so the webhook is paused until %s. It resumes by itself, or earlier if you restart it."
                    .formatted(Instant.now().plus(left).truncatedTo(ChronoUnit.SECONDS))));
    return Collections.unmodifiableMap(texts);
  }

  private Optional<Drop> recentDrop() {
    return lastDrop.filter(drop -> System.nanoTime() - drop.nanos() < DROP_WARNING.toNanos());
  }

  private void drop(Delivery delivery, String reason) {
    if (recentDrop().isEmpty()) {
      LOG.warn(
          "event=webhook_message_dropped topic={} endpoint={} reason=\"{}\"",
          topic,
          endpoint,
          reason);
    }
    lastDrop = Optional.of(new Drop(delivery.topic(), reason, System.nanoTime()));
    dropped.increment();
  }

  private Optional<Duration> pauseLeft() {
    return pauseEndNanos.map(end -> Duration.ofNanos(end - System.nanoTime()));
  }

  private void run(Consumer first) {
    try {
      Optional<Consumer> consumer = Optional.of(first);
      while (!closed.isDone()) {
        Optional<Consumer> joined = consumer;
        var ignored = supervisor.attempt("webhook", () -> joined.ifPresent(this::send));
        if (gone.isPresent()) {
          LOG.warn("event=webhook_gone topic={} endpoint={}", topic, endpoint);
          return;
        }
        Waits.atMost(pauseLeft().orElse(REJOIN), closed);
        pauseEndNanos = Optional.empty();
        consumer = Optional.empty();
        try {
          consumer = sendUnsent() ? rejoin() : consumer;
        } catch (RuntimeException | Error e) {
          supervisor.failed("webhook", e);
        }
      }
    } finally {
      unsent.forEach(delivery -> drop(delivery, "the webhook stopped before it was sent"));
      ended.complete(null);
    }
  }

  /** Sends the messages that the last pause has left, and returns whether the webhook goes on. */
  private boolean sendUnsent() {
    CompletableFuture<Void> pause = new CompletableFuture<>();
    while (!unsent.isEmpty() && !pause.isDone() && !closed.isDone()) {
      Delivery next = unsent.remove();
      request(next, pause).ifPresent(failure -> drop(next, failure.problem()));
    }
    return !pause.isDone() && !closed.isDone();
  }

  private Optional<Consumer> rejoin() {
    try {
      return Optional.of(joinGroup());
    } catch (BlipException.ShuttingDown | BlipException.Closed e) {
      closed.complete(null);
    } catch (RuntimeException e) {
      failed("cannot join the group: " + e.getMessage());
    }
    return Optional.empty();
  }

  /** Sends until the server asks for a pause, the webhook is closed, or the subscription ends. */
  private void send(Consumer consumer) {
    CompletableFuture<Void> pause = new CompletableFuture<>();
    ListenOptions options =
        ListenOptions.concurrent(endpoint.concurrency()).withFailures((delivery, thrown) -> {});
    try (consumer) {
      if (consumer instanceof WorkTracker<?> tracker) {
        // A pause closes the listener, and must send nothing more.
        tracker.forgoBacklog();
      }
      Listening listening = consumer.listen(THREADS, options, one -> deliver(one, pause));
      CompletableFuture<Void> over = listening.ended();
      CompletableFuture.anyOf(over, pause, closed).handle((done, thrown) -> null).join();
      if (over.isCompletedExceptionally()) {
        LOG.warn(
            "event=webhook_rejoins topic={} reason=\"{}\"",
            topic,
            over.exceptionNow().getMessage());
      }
      pause.complete(null);
      // Closes on another thread, because an unreachable broker would never answer the nacks.
      THREADS.execute(listening::close);
      Waits.atMost(endpoint.timeout().plus(REJOIN), over);
      while (requests.get() > 0 && !closed.isDone()) {
        // A slow upload outlasts the timeout, and would be sent twice if the consumer were closed.
        Waits.atMost(REJOIN, over.isDone() ? closed : over);
      }
      keepPrefetched(consumer);
    } catch (RuntimeException e) {
      // An unexpected error is reported like any other, and the webhook rejoins its group.
      failed(e.toString());
    }
  }

  /** Takes the QoS 0 messages that a remote broker has sent ahead; closing would discard them. */
  private void keepPrefetched(Consumer consumer) {
    if (broker instanceof BrokerTables<?>) {
      return;
    }
    try {
      consumer.receiveBatch(SubscribeOptions.DEFAULT_PREFETCH, Duration.ZERO).stream()
          .filter(this::isSentOnce)
          .forEach(unsent::add);
    } catch (BlipException e) {
      // The consumer has ended, and holds nothing.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isSentOnce(Delivery delivery) {
    return delivery.message().qos().min(group.qos()) == QoS.AT_MOST_ONCE;
  }

  /** Handles one message of the group. */
  private void deliver(Delivery delivery, CompletableFuture<Void> pause) throws FailedAttempt {
    boolean once = isSentOnce(delivery);
    if (pause.isDone() || closed.isDone()) {
      if (once) {
        unsent.add(delivery);
      }
      throw new LeftUnsettledException();
    }
    Failure failure = request(delivery, pause).orElse(null);
    if (failure != null && once) {
      // A QoS 0 message is never retried, so the next message with its key need not wait.
      drop(delivery, failure.problem());
    } else if (failure != null && failure.counts()) {
      throw new FailedAttempt(failure.problem());
    } else if (failure != null) {
      throw new LeftUnsettledException();
    }
  }

  /**
   * A request that failed.
   *
   * @param problem ends up in dead letters, so it must not contain the URL's path, the headers or
   *     the response body
   * @param counts whether it uses up an attempt
   */
  private record Failure(String problem, boolean counts) {}

  /** Sends one message; the result is empty if the server has accepted it. */
  private Optional<Failure> request(Delivery delivery, CompletableFuture<Void> pause) {
    Failure failure;
    requests.incrementAndGet();
    try {
      Answer answer =
          server.send(WebhookRequest.of(endpoint, delivery, Instant.now().getEpochSecond()));
      if (answer.isSuccess()) {
        succeeded();
        return Optional.empty();
      }
      failure = new Failure("the server answered " + answer.status(), answer.isFailedAttempt());
      obey(answer, pause);
    } catch (IOException e) {
      failure = new Failure(e.getMessage() == null ? e.toString() : e.getMessage(), true);
    } catch (RuntimeException e) {
      failure = new Failure(e.toString(), true);
    } finally {
      requests.decrementAndGet();
    }
    failed(failure.problem());
    return Optional.of(failure);
  }

  /** Pauses or stops if the answer asks for it. */
  private synchronized void obey(Answer answer, CompletableFuture<Void> pause) {
    if (answer.isGone()) {
      gone =
          Optional.of(
              "the server answered 410 (Gone), so the webhook has stopped until it is restarted");
      pause.complete(null);
      return;
    }
    Optional<Long> until =
        answer.pause(pauses.get()).map(time -> System.nanoTime() + time.toNanos());
    if (until.isPresent()) {
      pauseEndNanos = pauseEndNanos.filter(end -> end - until.get() > 0).or(() -> until);
      if (pause.complete(null) && pauses.getAndIncrement() == 0) {
        LOG.info(
            "event=webhook_paused topic={} endpoint={} pause_ms={}",
            topic,
            endpoint,
            pauseLeft().orElse(Duration.ZERO).toMillis());
      }
    }
  }

  private void succeeded() {
    pauses.set(0);
    if (failure.isPresent()) {
      failure = Optional.empty();
      LOG.info("event=webhook_works topic={} endpoint={}", topic, endpoint);
    }
    delivered.increment();
  }

  private void failed(String problem) {
    if (failure.isEmpty()) {
      LOG.warn("event=webhook_fails topic={} endpoint={} reason=\"{}\"", topic, endpoint, problem);
    }
    failure = Optional.of(problem);
    failed.increment();
  }

  /** Waits for requests in progress and leaves the group. Closing it again has no effect. */
  @Override
  public void close() {
    closed.complete(null);
    ended.join();
  }
}
