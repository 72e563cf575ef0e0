package io.blipmq.core.keyspace;

import io.blipmq.core.topic.BrokerTopic;

/** A client that appends to keys. Used on the thread that runs the client's commands. */
public interface Publisher {
  /** Throws {@code NotPermitted} unless the client may publish to a topic. */
  void checkPublish(String topic);

  /**
   * Returns a topic to publish to. Checks the permission, creates the topic if it is missing, and
   * counts the client as its publisher.
   */
  BrokerTopic topicToPublish(String topic);
}
