package io.blipmq.api;

import io.blipmq.api.internal.Patterns;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A message as delivered to a consumer. Immutable; any thread can settle it.
 *
 * <p>Two deliveries are equal if they have the same topic, partition, offset, attempt and message
 * object. Their consumers do not count.
 */
public final class Delivery {

  private final String storedIn;
  private final int partition;
  private final long offset;
  private final int attempt;
  private final Message message;
  private final @Nullable Consumer consumer;

  /**
   * Creates a delivery without a consumer. Its {@code ack}, {@code nack} and {@code reject} throw
   * {@link BlipException.InvalidRequest}, but a {@link Consumer} can settle it.
   */
  public Delivery(String topic, int partition, long offset, int attempt, Message message) {
    this(topic, partition, offset, attempt, message, null);
  }

  /**
   * Creates a delivery that settles itself through a consumer, unless that is null.
   *
   * @param topic the topic that {@linkplain #storedIn stores} the message
   */
  public Delivery(
      String topic,
      int partition,
      long offset,
      int attempt,
      Message message,
      @Nullable Consumer consumer) {

    this.storedIn = topic;
    this.partition = partition;
    this.offset = offset;
    this.attempt = attempt;
    this.message = message.delivered();
    this.consumer = consumer;
  }

  /** Returns the topic that the message was published to, which is never a pattern. */
  public String topic() {
    String name = message.nameOrNull();
    return name != null && Patterns.hasWildcard(storedIn) ? name : storedIn;
  }

  /**
   * Returns the topic to which the partition and the offset belong, as {@link Consumer#positions}
   * and {@link Settlement.Commit} name it. That is the {@link #topic}, unless a {@linkplain
   * Topics#create pattern topic} stores the message. A {@linkplain #isRetained retained value}
   * always returns its own topic.
   */
  public String storedIn() {
    return storedIn;
  }

  /** Returns the partition, which is 0 if the topic has only one. */
  public int partition() {
    return partition;
  }

  /** Returns the zero-based position of the message in its partition. */
  public long offset() {
    return offset;
  }

  /**
   * Returns 1 for the first delivery to this subscription, one more for each redelivery, and 0 for
   * a {@linkplain #isRetained retained value}. The count of a failed message survives a broker
   * restart.
   */
  public int attempt() {
    return attempt;
  }

  /** Returns the published message. */
  public Message message() {
    return message;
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

  /**
   * Acknowledges this delivery without waiting for the broker; see {@link Consumer#ack(Delivery)}.
   */
  public void ack() {
    consumer().ack(this);
  }

  /** Has this delivery retried with backoff. Does not wait for the broker. */
  public void nack() {
    consumer().nack(this);
  }

  /** Like {@link #nack()}, with a reason to record if the message becomes a dead letter. */
  public void nack(String reason) {
    consumer().nack(this, reason);
  }

  /** Rejects this delivery, so that it is not retried; see {@link Consumer#reject(Delivery)}. */
  public void reject() {
    consumer().reject(this);
  }

  /** Like {@link #reject()}, with a reason to record in the dead letter. */
  public void reject(String reason) {
    consumer().reject(this, reason);
  }

  private Consumer consumer() {
    if (consumer == null) {
      throw new BlipException.InvalidRequest(
          "this delivery of " + topic() + " has no consumer; pass one to its constructor");
    }
    return consumer;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Delivery that
        && offset == that.offset
        && partition == that.partition
        && attempt == that.attempt
        && message.equals(that.message)
        && topic().equals(that.topic());
  }

  @Override
  public int hashCode() {
    int place = 31 * (31 * topic().hashCode() + partition) + Long.hashCode(offset);
    return 31 * (31 * place + attempt) + message.hashCode();
  }

  @Override
  public String toString() {
    return "Delivery[topic=%s, partition=%s, offset=%s, attempt=%s, message=%s]"
        .formatted(topic(), partition, offset, attempt, message);
  }
}
