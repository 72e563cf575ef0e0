package io.blipmq.core.topic;

/** The partition that a delivery comes from, as one subscription knows it. Any thread. */
public interface DeliverySource {
  /** The cursor ids from this one on are shared by the subscribers of a wide pattern. */
  int FIRST_SHARED_ID = 1 << 30;

  /** Returns the cursor id. It stays the same for as long as the subscription reads the topic. */
  int id();

  BrokerTopic brokerTopic();

  int partitionIndex();

  default String topic() {
    return brokerTopic().name();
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
    return brokerTopic();
  }
}
