package io.blipmq.core.topic;

import io.blipmq.api.Message;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Holds the topics' delayed messages until they are due. Any thread. */
public interface DelayStore {
  /** Accepts a delayed message for the given partition, or for the partition of its key. */
  void publish(Partition partition, Publication publication, PublishListener listener);

  /**
   * Finds the waiting messages of a topic that may have the deduplication id of a message. Never
   * blocks; the answer fails if the log cannot be read.
   */
  CompletableFuture<List<Message>> namesakes(BrokerTopic topic, Message message);

  /** Removes the delayed messages of a deleted topic. */
  void topicDeleted(BrokerTopic topic);

  /** Returns whether the log must keep an inclusive range of a topic's hidden partition. */
  boolean needs(int topic, long first, long last);
}
