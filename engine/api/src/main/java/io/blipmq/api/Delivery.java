package io.blipmq.api;

import java.time.Instant;
import java.util.Optional;

/**
 * A message as delivered to a consumer.
 *
 * @param topic the topic that the message was published to; never a pattern
 * @param partition the partition; 0 if the topic has only one
 * @param offset the zero-based position of the message in its partition
 * @param attempt 1 for the first delivery to this subscription, incremented with each redelivery;
 *     the count of a failed message survives a broker restart; 0 for a {@linkplain #isRetained
 *     retained value}
 * @param message the published message
 */
public record Delivery(String topic, int partition, long offset, int attempt, Message message) {
  public Delivery {
    message = message.delivered();
  }

  /** Returns a copy of the payload. */
  public byte[] payload() {
    return message.payload();
  }

  /** Returns the payload decoded as UTF-8. */
  public String text() {
    return message.text();
  }

  /** Returns the size of the payload in bytes. */
  public int size() {
    return message.size();
  }

  /** Returns the creation time of the message. */
  public Instant created() {
    return message.created();
  }

  /** Returns the key of the message, if any. */
  public Optional<String> key() {
    return message.key();
  }

  /** Returns the headers of the message, which may be empty. */
  public Headers headers() {
    return message.headers();
  }

  /**
   * Returns true for a topic's current value, as {@link SubscribeOptions#withRetained} delivers it
   * at the start and after a gap, and false for a live message. Such a value needs no
   * acknowledgement, and its offset is -1 if unknown. An empty payload means that the value has
   * been cleared.
   */
  public boolean isRetained() {
    return attempt == 0;
  }

  /**
   * Returns the id under which {@link BlipMQ#job} finds this message. A message of another topic
   * can have the same id, so add the {@link #topic} to recognize a repeat.
   */
  public String jobId() {
    return JobId.of(message, partition, offset).text();
  }
}
