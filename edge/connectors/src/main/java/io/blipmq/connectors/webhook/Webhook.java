package io.blipmq.connectors.webhook;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.spi.Logger;
import io.blipmq.connectors.group.ConnectorGroups;
import io.blipmq.connectors.tls.PemTls;
import java.io.IOException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Sends each message of a group to an HTTP server, until it is closed. Any thread.
 *
 * <p>A message is acknowledged when the server answers with a status from 200 to 299. Whatever else
 * happens is a failed attempt: the group's backoff, retries and dead letters apply, and the
 * messages of one key stay in order. Only if the server answers 429 or 503 with {@code Retry-After}
 * no attempt is counted, and it gets nothing until then. Messages at QoS 0 are sent once. The
 * endpoint's timeout limits a request; the ack deadline is extended while a message is here.
 */
public final class Webhook implements AutoCloseable {
  private static final Logger LOG = Logger.of(Webhook.class);

  /** How long it waits before it joins its group again, if it could not, or was thrown out. */
  private static final Duration REJOIN = Duration.ofSeconds(1);

  private final BlipMQ broker;
  private final String topic;
  private final SubscribeOptions group;
  private final Endpoint endpoint;
  private final HttpExchange server;
  private final ThreadFactory threads = Thread.ofVirtual().name("blipmq-webhook-", 0).factory();
  private final LongAdder delivered = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private volatile Optional<String> failure = Optional.empty();

  /** When the server wants the next request, see {@link Answer}. */
  private volatile Optional<Instant> pausedUntil = Optional.empty();

  private Webhook(
      BlipMQ broker,
      String topic,
      SubscribeOptions group,
      Endpoint endpoint,
      SSLSocketFactory tls) {
    this.broker = broker;
    this.topic = topic;
    this.group = group;
    this.endpoint = endpoint;
    this.server = new HttpExchange(endpoint, tls);
  }

  /**
   * Joins the group and sends what it has.
   *
   * @param topicOrPattern what to send, see {@link BlipMQ#subscribe}
   * @param group with a name; its filter, retries and backoff are those of the webhook
   * @throws BlipException.InvalidRequest if the options have no group, if the files for TLS can't
   *     be used, or as {@link BlipMQ#subscribe} does
   */
  public static Webhook start(
      BlipMQ broker, String topicOrPattern, SubscribeOptions group, Endpoint endpoint) {
    if (group.group().isEmpty()) {
      throw new BlipException.InvalidRequest("a webhook needs a group, to go on where it was");
    }
    int requests = endpoint.concurrency();
    SubscribeOptions options = group.withPrefetch(requests);
    if (group.ackDeadline().isZero()) {
      // For an older broker, which does not extend it: all may have one key, and wait in turn.
      options = options.withAckDeadline(endpoint.timeout().multipliedBy(requests + 1L));
    }
    Webhook webhook = new Webhook(broker, topicOrPattern, options, endpoint, tls(endpoint));
    Consumer first = ConnectorGroups.join(broker, topicOrPattern, options);
    webhook.threads.newThread(() -> webhook.run(first)).start();
    return webhook;
  }

  private static SSLSocketFactory tls(Endpoint endpoint) {
    try {
      return PemTls.sockets(endpoint.tls());
    } catch (IOException e) {
      throw new BlipException.InvalidRequest(String.valueOf(e.getMessage()));
    }
  }

  /** How it is doing. */
  public WebhookStats stats() {
    return new WebhookStats(delivered.sum(), failed.sum(), failure, pausedUntil);
  }

  private void run(Consumer first) {
    try {
      Optional<Consumer> consumer = Optional.of(first);
      while (!closed.isDone()) {
        consumer.ifPresent(this::send);
        rest(pausedUntil.map(until -> Duration.between(Instant.now(), until)).orElse(REJOIN));
        pausedUntil = Optional.empty();
        consumer = closed.isDone() ? Optional.empty() : join();
      }
    } finally {
      ended.complete(null);
    }
  }

  private Optional<Consumer> join() {
    try {
      return Optional.of(ConnectorGroups.join(broker, topic, group));
    } catch (BlipException.ShuttingDown | BlipException.Closed e) {
      closed.complete(null);
    } catch (RuntimeException e) {
      failed("the group can't be joined: " + e.getMessage());
    }
    return Optional.empty();
  }

  private void rest(Duration time) {
    try {
      closed.get(Math.max(0, time.toMillis()), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      // Long enough.
    } catch (InterruptedException | ExecutionException e) {
      throw new IllegalStateException("nobody interrupts this thread, or ends it so", e);
    }
  }

  /** Until the server wants a pause, this is closed, or the subscription has ended. */
  private void send(Consumer consumer) {
    CompletableFuture<Void> pause = new CompletableFuture<>();
    try (consumer;
        KeyedTasks tasks = new KeyedTasks(endpoint.concurrency(), threads)) {
      while (!ends(pause)) {
        tasks.awaitFree();
        CompletableFuture<Void> nextFailure = tasks.handleFailures();
        CompletableFuture<Delivery> next = consumer.receiveAsync();
        CompletableFuture.anyOf(next, nextFailure, pause, closed)
            .handle((done, thrown) -> null)
            .join();
        // From here on it is done, one way or another, so no later failure can be missed.
        if (next.cancel(false)) {
          continue;
        }
        if (next.isCompletedExceptionally()) {
          // The broker may end while this does.
          if (!closed.isDone()) {
            LOG.warn(
                "event=webhook_rejoins topic={} reason={}",
                topic,
                next.exceptionNow().getMessage());
          }
          return;
        }
        start(tasks, consumer, next.join(), pause);
      }
    } catch (RuntimeException e) {
      // Whatever it is, it is seen, and the webhook joins again.
      failed(e.toString());
    }
  }

  private void start(
      KeyedTasks tasks, Consumer consumer, Delivery delivery, CompletableFuture<Void> pause) {
    AtomicReference<String> reason = new AtomicReference<>("");
    tasks.run(
        lane(delivery),
        () -> {
          if (ends(pause)) {
            return false;
          }
          Optional<String> problem = deliver(consumer, delivery, pause);
          problem.ifPresent(reason::set);
          problem.ifPresent(this::failed);
          // At QoS 0 nothing comes again, so the next message of its key need not wait.
          return problem.isEmpty() || delivery.message().qos() == QoS.AT_MOST_ONCE;
        },
        () -> {
          // Else it comes again when the consumer has ended, and no attempt is counted.
          if (!ends(pause)) {
            // Once this is answered, the broker has taken back what followed it.
            Settlement retry = Settlement.Retry.withBackoff(List.of(delivery));
            var retried = consumer.settle(retry, String.valueOf(reason.get()));
            CompletableFuture.anyOf(retried, closed).handle((done, thrown) -> null).join();
          }
        });
  }

  /** What the broker keeps in order, and takes back together when one of it fails. */
  private record Lane(String topic, int partition, String key) {}

  private static @Nullable Lane lane(Delivery delivery) {
    String key = delivery.message().keyOrNull();
    return key == null ? null : new Lane(delivery.topic(), delivery.partition(), key);
  }

  private boolean ends(CompletableFuture<Void> pause) {
    return pause.isDone() || closed.isDone();
  }

  /**
   * Returns why the attempt failed, or empty. Readers of dead letters see the text, so it has
   * nothing of the URL's path, the headers or the answer's body.
   */
  private Optional<String> deliver(
      Consumer consumer, Delivery delivery, CompletableFuture<Void> pause) {
    try {
      long now = Instant.now().getEpochSecond();
      Answer answer = server.send(WebhookRequest.of(endpoint, delivery, now));
      if (answer.isSuccess()) {
        consumer.ack(delivery);
        succeeded();
        return Optional.empty();
      }
      if (answer.retryAfter().isPresent()) {
        pausedUntil = answer.retryAfter().map(Instant.now()::plus);
        pause.complete(null);
      }
      return Optional.of("the server answered " + answer.status());
    } catch (UnknownHostException e) {
      return Optional.of("unknown host " + endpoint.host());
    } catch (IOException e) {
      return Optional.of(e.getMessage() == null ? e.toString() : e.getMessage());
    } catch (RuntimeException e) {
      return Optional.of(e.toString());
    }
  }

  private void succeeded() {
    delivered.increment();
    if (failure.isPresent()) {
      failure = Optional.empty();
      LOG.info("event=webhook_works topic={} endpoint={}", topic, endpoint);
    }
  }

  private void failed(String problem) {
    failed.increment();
    if (failure.isEmpty()) {
      LOG.warn("event=webhook_fails topic={} endpoint={} reason={}", topic, endpoint, problem);
    }
    failure = Optional.of(problem);
  }

  /** Waits for the requests on their way, and leaves the group. Idempotent. */
  @Override
  public void close() {
    closed.complete(null);
    ended.join();
  }
}
