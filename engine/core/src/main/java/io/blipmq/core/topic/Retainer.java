package io.blipmq.core.topic;

import io.blipmq.api.Message;

/** Keeps the retained message of each topic. Any thread. */
public interface Retainer {
  /**
   * Retains a message that is about to be published; an empty one clears the topic's.
   *
   * @return the listener to publish it with, which undoes this if the message is refused
   * @throws io.blipmq.api.BlipException.QueueFull if there is no memory for it
   */
  PublishListener retain(String topic, Message message, PublishListener listener);
}
