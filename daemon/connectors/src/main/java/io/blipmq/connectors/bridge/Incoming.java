package io.blipmq.connectors.bridge;

import io.blipmq.api.Message;
import io.blipmq.api.internal.BrokerTables;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A message on its way through a bridge.
 *
 * @param id identifies the message across redeliveries to an MQTT broker
 * @param settled tells the source that the destination has the message
 * @param refused tells the source why the destination cannot accept it
 * @param deadlineNanos when its time to live ends, by {@link System#nanoTime}
 */
record Incoming(
    String topic,
    Message message,
    Object id,
    Runnable settled,
    Consumer<String> refused,
    long deadlineNanos) {
  /** The reason with which a sink refuses a message after its deadline. */
  static final String EXPIRED = "its time to live ended before it could cross";

  private static final long NEVER_MILLIS = Duration.ofDays(36_500).toMillis();

  /** A message that its source has just delivered gets this long to cross. */
  private static final long MIN_LEFT_MILLIS = 1_000;

  /** A message can arrive this long after its TTL has ended at the source. */
  private static final long MAX_TRAVEL_MILLIS = 2_000;

  /** A wait of less than a second and a tenth of the TTL leaves a message unchanged. */
  private static final long MAX_IGNORED_MILLIS = 1_000;

  private static final int IGNORED_PARTS = 10;

  /** The id of a message from a group. */
  record Place(String topic, int partition, long offset) {}

  Incoming(String topic, Message message, Object id, Runnable settled, Consumer<String> refused) {
    this(topic, message, id, settled, refused, deadlineNanos(message, message.ttlMillis()));
  }

  /**
   * Returns the deadline of a message that its source has just delivered. The message has not
   * expired there, so a time of receipt that is far too early is ignored.
   */
  static long deadlineNanos(Message message, long ttlMillis) {
    long left = ttlMillis == 0 ? NEVER_MILLIS : Math.min(ttlMillis, NEVER_MILLIS);
    long age = ttlMillis == 0 ? 0 : System.currentTimeMillis() - message.receivedMillis();
    if (age > 0 && age < left + MAX_TRAVEL_MILLIS) {
      left = Math.max(left - age, Math.min(left, MIN_LEFT_MILLIS));
    }
    return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(left);
  }

  /** Returns a message whose own TTL, if it has one, ends at a deadline. */
  static Message endingAt(Message message, long deadlineNanos) {
    long ttl = Math.min(message.ttlMillis(), NEVER_MILLIS);
    long left = ttl == 0 ? 0 : Math.max(1, (deadlineNanos - System.nanoTime()) / 1_000_000);
    return ttl - left <= Math.min(ttl / IGNORED_PARTS, MAX_IGNORED_MILLIS)
        ? message
        : message.toBuilder().ttlMillis(left).build();
  }

  /** Returns the message with the time that is left as its TTL. */
  Message withTimeLeft() {
    return endingAt(message, deadlineNanos);
  }

  /** Returns a copy for the next stage of the bridge. */
  Incoming with(Message changed, Runnable onSettled, Consumer<String> onRefused) {
    return new Incoming(topic, changed, id, onSettled, onRefused, deadlineNanos);
  }

  /** Returns the rest of its time to live, which is not positive once it has expired. */
  long leftNanos() {
    return deadlineNanos - System.nanoTime();
  }

  boolean isRetained() {
    return message.headers().getOrNull(BrokerTables.WAS_RETAINED) != null;
  }
}
