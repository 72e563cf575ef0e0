package io.blipmq.api;

import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.Plural;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

// style: one value and its builder
/**
 * A message to publish: a payload with an optional key, headers, QoS, time to live and delay.
 *
 * <p>Messages are immutable and thread-safe, and one message can be published many times. An
 * embedded broker stores a message once, no matter how many subscriptions receive it.
 *
 * <p>Payload arrays are not copied. Do not modify an array after passing it to a message.
 */
public final class Message {
  /** The header that {@link Builder#dedupId} sets. */
  public static final String DEDUP_ID = "blip-dedup-id";

  /**
   * The header that {@link Builder#deliverAt} sets: a time such as {@code 2030-01-31T09:00:00Z}.
   */
  public static final String DELIVER_AT = "blip-deliver-at";

  /** The header that {@link Builder#keepResult} sets to {@code true}. */
  public static final String KEEP_RESULT = "blip-keep-result";

  /**
   * The header with the name of the login that published the message, if that login's table has
   * {@code add_sender}. The broker removes it from every message that a client sends.
   */
  public static final String SENDER = "blip-sender";

  /** A header without effect: every TTL counts from the receipt. */
  public static final String TTL_FROM_RECEIPT = "blip-ttl-from-receipt";

  /** Marks the deduplication ids that the Python and Node packages generate for one publish. */
  static final String GENERATED_ID_PREFIX = "blip-auto-";

  /** The memory overhead of a message without its payload, key and headers, in bytes. */
  private static final int OVERHEAD_BYTES = 96;

  private static final byte[] NO_BYTES = {};

  private final byte[] array;
  private final int start;
  private final int length;
  private final @Nullable Object reference;
  private final @Nullable String key;
  private final @Nullable String name;
  private final Headers headers;
  private final QoS qos;
  private final long ttlMillis;

  /** When the broker received the message; 0 if that is its creation time. */
  private final long receivedMillis;

  /** Null for a message that is visible on receipt, which keeps the usual message small. */
  private final @Nullable Wait wait;

  /** The creation time; 0 until the message is published or the time is first read. */
  private long createdMillis;

  /** Computed lazily; 0 until then. A race is harmless, because the result is always the same. */
  private int memoryBytes;

  /**
   * A message's delay.
   *
   * @param visibleMillis when it became visible; 0 if that was on receipt
   * @param delivered whether a consumer has got it, so that the delay has passed
   */
  private record Wait(long delayMillis, long visibleMillis, boolean delivered) {}

  /** Copies a message under another name. */
  private Message(Message sent, @Nullable String name) {
    array = sent.array;
    start = sent.start;
    length = sent.length;
    reference = sent.reference;
    key = sent.key;
    this.name = name;
    headers = sent.headers;
    qos = sent.qos;
    ttlMillis = sent.ttlMillis;
    createdMillis = sent.createdMillis();
    receivedMillis = sent.receivedMillis;
    wait = sent.wait;
  }

  /** Copies a message that is received again. */
  private Message(Message sent, long nowMillis) {
    name = sent.name;
    array = sent.array;
    start = sent.start;
    length = sent.length;
    reference = sent.reference;
    key = sent.key;
    headers = sent.headers;
    qos = sent.qos;
    ttlMillis = sent.ttlMillis;
    createdMillis = sent.createdMillis();
    receivedMillis = nowMillis == createdMillis ? 0 : nowMillis;
    wait = sent.delayMillis() == 0 ? null : new Wait(sent.delayMillis(), 0, false);
    memoryBytes = sent.memoryBytes;
  }

  private Message(Builder builder) {
    array = builder.array;
    start = builder.start;
    length = builder.length;
    reference = builder.reference;
    key = builder.key;
    name = builder.name;
    headers = builder.headers;
    qos = builder.qos;
    ttlMillis = builder.ttlMillis;
    createdMillis = builder.createdMillis;
    receivedMillis = builder.receivedMillis == createdMillis ? 0 : builder.receivedMillis;
    long received = receivedMillis == 0 ? createdMillis : receivedMillis;
    long visible = builder.visibleMillis == received ? 0 : builder.visibleMillis;
    wait =
        builder.delayMillis == 0 && visible == 0
            ? null
            : new Wait(builder.delayMillis, visible, builder.delivered);
  }

  /** Returns a QoS 1 message with the given payload. */
  public static Message of(byte[] payload) {
    return builder(payload).build();
  }

  /** Returns a QoS 1 message with the given text, encoded as UTF-8. */
  public static Message of(String text) {
    return builder(text.getBytes(StandardCharsets.UTF_8)).build();
  }

  /** Returns a builder for a message with the given payload. */
  public static Builder builder(byte[] payload) {
    return new Builder(payload, 0, payload.length);
  }

  /** Returns a builder for a message whose payload is a range of an array. */
  public static Builder builder(byte[] array, int start, int length) {
    Objects.checkFromIndexSize(start, length, array.length);
    return new Builder(array, start, length);
  }

  /** Returns a builder for a message with the given text, encoded as UTF-8. */
  public static Builder builder(String text) {
    return builder(text.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Returns a builder for a message that holds an object instead of bytes, for {@code
   * Codec.reference()}. Its payload is empty, and it can be neither journaled nor sent over a
   * socket.
   */
  static Builder holding(Object reference) {
    Builder builder = new Builder(NO_BYTES, 0, 0);
    builder.reference = reference;
    return builder;
  }

  /**
   * Returns the object that this message holds instead of bytes (see {@code Codec.reference()}), or
   * null if it holds bytes.
   */
  public @Nullable Object referenceOrNull() {
    return reference;
  }

  /**
   * Returns a copy of the payload.
   *
   * @throws BlipException.InvalidRequest if this message holds an object instead of bytes (see
   *     {@code Codec.reference()}); this applies to all methods that read the payload
   */
  public byte[] payload() {
    checkBytes();
    byte[] copy = new byte[length];
    System.arraycopy(array, start, copy, 0, length);
    return copy;
  }

  /** Returns the payload decoded as UTF-8. Malformed bytes are replaced with U+FFFD. */
  public String text() {
    checkBytes();
    return new String(array, start, length, StandardCharsets.UTF_8);
  }

  /** Returns a read-only view of the payload, without copying it. */
  public ByteBuffer buffer() {
    checkBytes();
    return ByteBuffer.wrap(array, start, length).slice().asReadOnlyBuffer();
  }

  /** Passes the payload to a reader, without copying or allocating. */
  public void readPayload(PayloadReader reader) {
    checkBytes();
    reader.read(array, start, length);
  }

  private void checkBytes() {
    if (reference != null) {
      throw new BlipException.InvalidRequest(
          "the message holds an object (Codec.reference()) instead of bytes; it stays in"
              + " memory, and must be read with that codec");
    }
  }

  /** Returns the size of the payload in bytes. */
  public int size() {
    return length;
  }

  /** Returns the key, if any; see {@link Builder#key}. */
  public Optional<String> key() {
    return Optional.ofNullable(key);
  }

  /** Returns the key, or null if there is none. Unlike {@link #key()}, this does not allocate. */
  public @Nullable String keyOrNull() {
    return key;
  }

  /**
   * Returns the name to which the message was published, if a pattern topic stores it; otherwise
   * null. This is for broker implementations: applications use {@link Delivery#topic}.
   */
  public @Nullable String nameOrNull() {
    return name;
  }

  /**
   * Returns this message with a {@linkplain #nameOrNull name}, or without one. This is for broker
   * implementations: each publish replaces the name.
   */
  public Message named(@Nullable String name) {
    return Objects.equals(name, this.name) ? this : new Message(this, name);
  }

  /** Returns the headers, which may be empty. */
  public Headers headers() {
    return headers;
  }

  /** Returns the quality of service of this message. */
  public QoS qos() {
    return qos;
  }

  /** Returns the time to live in milliseconds, or 0 if the topic's default applies. */
  public long ttlMillis() {
    return ttlMillis;
  }

  /** Returns the delay between publishing and visibility in milliseconds, or 0 for none. */
  public long delayMillis() {
    return wait == null ? 0 : wait.delayMillis;
  }

  /** Returns whether this message has a delay or a delivery time. */
  public boolean isDelayed() {
    return delayMillis() > 0 || headers.getOrNull(DELIVER_AT) != null;
  }

  /** Returns this message as a consumer gets it: its delay has passed. */
  Message delivered() {
    if (wait == null || wait.delayMillis == 0 || wait.delivered) {
      return this;
    }
    Builder copy = toBuilder();
    copy.delivered = true;
    return copy.build();
  }

  /**
   * Returns this message without what belonged only to an earlier publish: a generated
   * deduplication id, and a delay that has passed. Broker implementations call this; applications
   * do not need to.
   */
  public Message forPublishing() {
    Message own = headers.size() == 0 ? this : withoutGeneratedId();
    return wait != null && wait.delivered ? own.toBuilder().delayMillis(0).build() : own;
  }

  /** Returns this message without a deduplication id that was generated for an earlier publish. */
  Message withoutGeneratedId() {
    return headers.get(DEDUP_ID).orElse("").startsWith(GENERATED_ID_PREFIX)
        ? toBuilder().headers(headers.without(DEDUP_ID)).build()
        : this;
  }

  /**
   * Returns the creation time in milliseconds since the epoch. Unless it was set with the builder,
   * this is the time at which the message was published or its creation time was first read,
   * whichever came first. It is only data: no TTL or retention depends on it.
   */
  public long createdMillis() {
    published();
    return createdMillis;
  }

  /** Returns the creation time; see {@link #createdMillis()}. */
  public Instant created() {
    return Instant.ofEpochMilli(createdMillis());
  }

  /**
   * Sets the creation time to now, unless it is already set. Broker implementations call this when
   * the message is published; applications do not need to.
   */
  public void published() {
    if (createdMillis == 0) {
      createdMillis = System.currentTimeMillis();
    }
  }

  /**
   * Like {@link #published()} for several messages, but reads the clock only once. Reading the
   * clock takes longer than everything else that an embedded broker does for a message.
   */
  public static void published(List<Message> messages) {
    long now = 0;
    for (int i = 0; i < messages.size(); i++) {
      Message message = messages.get(i);
      if (message.createdMillis == 0) {
        now = now == 0 ? System.currentTimeMillis() : now;
        message.createdMillis = now;
      }
    }
  }

  /**
   * Returns when the broker in this process received the message, which is when its TTL began. For
   * any other message, returns the creation time.
   */
  public long receivedMillis() {
    return receivedMillis == 0 ? createdMillis() : receivedMillis;
  }

  /**
   * Returns when the message became visible in the broker in this process, which is when its age
   * began. Unless it was delayed or its publisher was held back, this is {@link #receivedMillis}.
   */
  public long visibleMillis() {
    return wait == null || wait.visibleMillis == 0 ? receivedMillis() : wait.visibleMillis;
  }

  /** Returns whether the time of receipt or of visibility differs from the creation time. */
  public boolean hasBrokerTimes() {
    return receivedMillis != 0 || (wait != null && wait.visibleMillis != 0);
  }

  /**
   * Returns this message as a broker stores it on receipt: itself if it has no other time, and
   * otherwise a copy that shares the payload. Applications do not need to call this.
   */
  public Message receivedAt(long nowMillis) {
    if (createdMillis == 0) {
      createdMillis = nowMillis;
    }
    return receivedMillis() == nowMillis && visibleMillis() == nowMillis
        ? this
        : new Message(this, nowMillis);
  }

  /** Returns the number of bytes that this message counts towards the broker's memory limit. */
  public int memoryBytes() {
    int bytes = memoryBytes;
    if (bytes == 0) {
      int keyBytes = key == null ? 0 : Headers.textBytes(key);
      // An upper bound, because looking at each character of a name would slow down every publish.
      int nameBytes = name == null ? 0 : Headers.TEXT_BYTES + 2 * name.length();
      bytes = OVERHEAD_BYTES + length + keyBytes + nameBytes + headers.memoryBytes();
      memoryBytes = bytes;
    }
    return bytes;
  }

  /** Returns a builder initialized with the payload and all properties of this message. */
  public Builder toBuilder() {
    Builder builder = new Builder(array, start, length);
    builder.reference = reference;
    builder.key = key;
    builder.name = name;
    builder.headers = headers;
    builder.qos = qos;
    builder.ttlMillis = ttlMillis;
    builder.delayMillis = delayMillis();
    builder.createdMillis = createdMillis();
    builder.receivedMillis = receivedMillis;
    builder.visibleMillis = wait == null ? 0 : wait.visibleMillis;
    builder.delivered = wait != null && wait.delivered;
    return builder;
  }

  @Override
  public String toString() {
    return "Message["
        + Plural.plain(length, "byte")
        + ", "
        + qos
        + (key == null ? "" : ", key " + key)
        + "]";
  }

  /** Reads a payload in place. Implementations must not retain or modify the array. */
  @FunctionalInterface
  public interface PayloadReader {
    /**
     * Reads the payload, which is {@code length} bytes of {@code array} from index {@code start}.
     */
    void read(byte[] array, int start, int length);
  }

  /** Builds a {@link Message}. Not thread-safe. */
  public static final class Builder {
    private final byte[] array;
    private final int start;
    private final int length;
    private @Nullable Object reference;
    private @Nullable String key;
    private @Nullable String name;
    private Headers headers = Headers.empty();
    private QoS qos = QoS.AT_LEAST_ONCE;
    private long ttlMillis;
    private long delayMillis;
    private long createdMillis;
    private long receivedMillis;
    private long visibleMillis;
    private boolean delivered;

    private Builder(byte[] array, int start, int length) {
      this.array = array;
      this.start = start;
      this.length = length;
    }

    /**
     * Sets the key, or removes it if null. With the default routing, messages with the same key go
     * to the same partition, and to one consumer of a group at a time, in order.
     */
    public Builder key(@Nullable String key) {
      this.key = key;
      return this;
    }

    /** Sets {@link Message#nameOrNull}. This is for broker implementations. */
    public Builder name(@Nullable String name) {
      this.name = name;
      return this;
    }

    /** Adds a header, replacing any existing header with the same name. */
    public Builder header(String name, String value) {
      headers = headers.with(name, value);
      return this;
    }

    /** Replaces all headers. */
    public Builder headers(Headers headers) {
      this.headers = headers;
      return this;
    }

    /** Sets the quality of service. The default is {@link QoS#AT_LEAST_ONCE}. */
    public Builder qos(QoS qos) {
      this.qos = qos;
      return this;
    }

    /**
     * Sets the time to live, counted from the broker's receipt. Zero selects the topic's default.
     */
    public Builder ttl(Duration ttl) {
      return ttlMillis(ttl.toMillis());
    }

    /** Sets the time to live in milliseconds. Zero selects the topic's default. */
    public Builder ttlMillis(long millis) {
      ttlMillis = notNegative("TTL", millis);
      return this;
    }

    /** Sets how long after publishing the message becomes visible to consumers. */
    public Builder delay(Duration delay) {
      return delayMillis(delay.toMillis());
    }

    /** Sets the delay in milliseconds. With 0, the message is visible immediately. */
    public Builder delayMillis(long millis) {
      delayMillis = notNegative("delay", millis);
      delivered = false;
      return this;
    }

    /**
     * Makes the message visible at the given time by the broker's clock, or immediately if that
     * time has passed. This sets the {@value Message#DELIVER_AT} header, which the broker converts
     * to a delay that overrides any other delay.
     */
    public Builder deliverAt(Instant time) {
      return header(DELIVER_AT, time.toString());
    }

    /**
     * Sets a deduplication id, which makes it safe to publish the message more than once. Within
     * the broker's deduplication window, a topic stores only the first QoS 1 message with this id,
     * and confirms the others without an offset.
     *
     * <p>The id is carried in the {@value Message#DEDUP_ID} header, so a received message still has
     * it. To publish a copy of such a message, set an empty id, which counts as none.
     */
    public Builder dedupId(String id) {
      return header(DEDUP_ID, id);
    }

    /**
     * Makes the message its topic's retained value, which a {@linkplain
     * SubscribeOptions#withRetained new subscriber} can get first. An empty payload clears the
     * value.
     */
    public Builder retained() {
      return header(BrokerTables.RETAIN, "1");
    }

    /**
     * Asks for the worker's reply to be kept for a day, so that {@link Job#await} can return it.
     * Publish the message with {@link BlipMQ#enqueue}, which adds the address for the reply.
     */
    public Builder keepResult() {
      return header(KEEP_RESULT, "true");
    }

    /** Has no effect: every TTL counts from the receipt. */
    public Builder ttlFromReceipt() {
      return this;
    }

    /**
     * Sets the creation time in milliseconds since the epoch. With 0, the default, the time of
     * publishing is used.
     */
    public Builder createdMillis(long millis) {
      createdMillis = notNegative("creation time", millis);
      return brokerTimes(0, 0);
    }

    /**
     * Sets {@link Message#receivedMillis} and {@link Message#visibleMillis}, after the creation
     * time; 0 selects the default. This is for broker implementations: each publish replaces both.
     */
    public Builder brokerTimes(long receivedMillis, long visibleMillis) {
      this.receivedMillis = receivedMillis;
      this.visibleMillis = visibleMillis;
      return this;
    }

    /** Returns a new message with the properties set on this builder. */
    public Message build() {
      return new Message(this);
    }

    private static long notNegative(String what, long millis) {
      if (millis < 0) {
        throw new BlipException.InvalidRequest(what + " is " + millis + " ms; use 0 or more");
      }
      return millis;
    }
  }
}
