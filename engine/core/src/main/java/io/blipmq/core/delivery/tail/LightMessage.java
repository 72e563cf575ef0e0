package io.blipmq.core.delivery.tail;

import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.LightTopic;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A message of a {@link LightTopic}. The tail holds the message itself, because the topic has no
 * chunk. It has QoS 0, so nobody settles it, and it never needs a cursor. Any thread.
 */
public final class LightMessage extends TailLink implements DeliverySource {
  private static final int OBJECT_BYTES = 80;

  private final Tail tail;
  private final LightTopic topic;
  private final String name;
  private final Message message;

  /** How many light messages the tail had got before it. */
  long number;

  LightMessage(
      Tail tail, LightTopic topic, String name, long offset, Message message, long arrival) {
    super(offset, 1, arrival, false);
    this.tail = tail;
    this.topic = topic;
    this.name = name;
    this.message = message;
  }

  long bytes() {
    return OBJECT_BYTES + MemoryBudget.textBytes(name) + message.memoryBytes();
  }

  /** Returns the position of a reader that has only this message to read in its topic. */
  public Position position(long nowMillis) {
    Duration age = Duration.ofMillis(Math.max(0, nowMillis - message.visibleMillis()));
    return new Position(name, 0, offset, offset, offset + 1, 1, age);
  }

  /** See {@link LightTopic#whyEnded}. */
  public @Nullable Outcome whyEnded() {
    return topic.whyEnded(arrival, offset, message, tail.key().capacity());
  }

  @Override
  public boolean isReadable() {
    return !removed;
  }

  @Override
  public Message message(long messageOffset) {
    return message;
  }

  @Override
  void remove() {
    tail.removeLight(this);
  }

  @Override
  public int id() {
    return LIGHT_ID;
  }

  @Override
  public @Nullable BrokerTopic brokerTopic() {
    return null;
  }

  @Override
  public String topic() {
    return name;
  }

  @Override
  public int partitionIndex() {
    return 0;
  }

  @Override
  public boolean isPassive() {
    return tail.key().passive();
  }

  @Override
  public boolean readsFromMemory() {
    return true;
  }

  @Override
  public int subscriptions() {
    return tail.members();
  }

  @Override
  public Tail index() {
    return tail;
  }
}
