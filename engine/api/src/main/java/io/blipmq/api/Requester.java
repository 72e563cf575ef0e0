package io.blipmq.api;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Sends requests and waits for their replies; see {@link BlipMQ#requester()}. Instances are
 * thread-safe, so a program needs only one.
 *
 * <p>A request has the headers {@value #RESPONSE_TOPIC} and {@value #CORRELATION_DATA}, which map
 * to MQTT 5 properties. Java programs respond with {@link BlipMQ#reply}. Any other client publishes
 * its reply to the response topic and copies the correlation data.
 *
 * <p>Any number of requesters can share a reply topic. Each starts its correlation data with a
 * random prefix and filters its subscription by that prefix.
 */
public abstract class Requester implements AutoCloseable {
  /** The header that names the topic for the reply. */
  public static final String RESPONSE_TOPIC = "response-topic";

  /** The header that matches a reply to its request. Its value is Base64-encoded. */
  public static final String CORRELATION_DATA = "correlation-data";

  /** The default topic for replies. */
  public static final String DEFAULT_INBOX = "replies";

  /** The maximum number of requests that can wait for a reply at the same time. */
  public static final int MAX_WAITING = 10_000;

  /** For implementations of {@link BlipMQ}. */
  protected Requester() {}

  /**
   * Publishes a request and waits for the first reply.
   *
   * @throws BlipException.TimedOut if no reply arrives within the timeout. The message says so if
   *     the topic has no consumer and the caller may watch the broker.
   * @throws IllegalStateException if the request needs the calling thread, as in a callback
   * @throws BlipException for the other failures described in {@link #requestAsync}
   */
  public abstract Delivery request(String topic, Message message, Duration timeout)
      throws InterruptedException;

  /**
   * Publishes a request and returns a future for the first reply. Later replies are ignored. Cancel
   * the future to stop waiting. Its callbacks may block.
   *
   * @param message the request. Unless it has a time to live, it expires with the timeout, so that
   *     responders do not work on abandoned requests. One that is held up on a network link can
   *     still reach a responder after its timeout.
   * @return a future that fails with {@link BlipException.TimedOut} if no reply arrives within the
   *     timeout, with {@link BlipException.QueueFull} if {@value #MAX_WAITING} requests are already
   *     waiting, with {@link BlipException.Closed} if this requester is closed, or with the publish
   *     error if the request cannot be published
   */
  public abstract CompletableFuture<Delivery> requestAsync(
      String topic, Message message, Duration timeout);

  /**
   * Closes this requester. Pending requests fail with {@link BlipException.Closed}. Closing it
   * again has no effect.
   */
  @Override
  public abstract void close();
}
