package io.blipmq.core.topic;

import io.blipmq.api.Message;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The partition that a delivery comes from, as one subscription knows it. Any thread. */
public interface DeliverySource {
  /** The cursor ids from this one on are shared by the subscribers of a wide pattern. */
  int FIRST_SHARED_ID = 1 << 30;

  /** The cursor id of all light topics. Their messages have QoS 0, so nobody settles them. */
  int LIGHT_ID = Integer.MAX_VALUE;

  /** Returns the cursor id. It stays the same for as long as the subscription reads the topic. */
  int id();

  /** Returns the topic; null for a {@link LightTopic}, which only patterns read. */
  @Nullable BrokerTopic brokerTopic();

  /** Returns the topic's number in the journal; 0 for a light topic. */
  default int topicId() {
    BrokerTopic topic = brokerTopic();
    return topic == null ? 0 : topic.id();
  }

  default int partitionCount() {
    BrokerTopic topic = brokerTopic();
    return topic == null ? 1 : topic.partitions().size();
  }

  int partitionIndex();

  /** Returns the name of the topic that stores the messages, which may be a pattern. */
  default String topic() {
    return Objects.requireNonNull(brokerTopic()).name();
  }

  /** Returns the topic that a delivery of one of its messages shows. */
  default String topicOf(Message message) {
    String name = message.nameOrNull();
    return name == null ? topic() : name;
  }

  /** Returns whether the subscription loses messages rather than make a publisher wait or fail. */
  boolean isPassive();

  /** Returns whether the subscription's next message is in memory. */
  boolean readsFromMemory();

  /** Returns how many subscriptions get their deliveries from this source. */
  default int subscriptions() {
    return 1;
  }

  /** Returns one of the topic's {@linkplain BrokerTopic#indexes indexes}, or the topic itself. */
  default Object index() {
    return Objects.requireNonNull(brokerTopic());
  }
}
