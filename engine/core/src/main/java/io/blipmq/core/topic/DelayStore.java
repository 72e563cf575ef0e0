package io.blipmq.core.topic;

/** Holds the topics' delayed messages until they are due. Any thread. */
public interface DelayStore {
  /** Accepts a delayed message for the given partition, or for the partition of its key. */
  void publish(Partition partition, Publication publication, PublishListener listener);

  /** Removes the delayed messages of a deleted topic. */
  void topicDeleted(BrokerTopic topic);

  /** Returns whether the log must keep an inclusive range of a topic's hidden partition. */
  boolean needs(int topic, long first, long last);
}
