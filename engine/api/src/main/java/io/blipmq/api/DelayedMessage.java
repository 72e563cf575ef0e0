package io.blipmq.api;

import java.time.Instant;

/** A message that is not due yet: see {@link Admin#delayed}. Immutable. */
public final class DelayedMessage {
  private final long id;
  private final String topic;
  private final Instant due;
  private final int size;
  private final Message message;

  private DelayedMessage(long id, String topic, Instant due, int size, Message message) {
    this.id = id;
    this.topic = topic;
    this.due = due;
    this.size = size;
    this.message = message;
  }

  /** Creates an instance. Intended for implementations of {@link Admin}. */
  public static DelayedMessage of(long id, String topic, Instant due, int size, Message message) {
    return new DelayedMessage(id, topic, due, size, message);
  }

  /**
   * Returns the id to pass to {@link Admin#deliverDelayed} or {@link Admin#cancelDelayed(long)}.
   */
  public long id() {
    return id;
  }

  /** Returns the topic that the message will be published to. */
  public String topic() {
    return topic;
  }

  /** Returns when the message will be published. */
  public Instant due() {
    return due;
  }

  /** Returns the size of the payload in bytes, even if the payload is hidden. */
  public int size() {
    return size;
  }

  /**
   * Returns the message. Its payload is empty if the caller may not read the topic. If the caller
   * also lacks the {@code manage} permission, the key and headers are omitted too.
   */
  public Message message() {
    return message;
  }

  @Override
  public String toString() {
    return "message " + id + " of " + topic + ", due at " + due;
  }
}
