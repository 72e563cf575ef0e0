package io.blipmq.gateway.mqtt;

import io.blipmq.api.Message;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Iterates over the retained messages for one new subscription. Used by one thread at a time. */
final class RetainedWalk {
  private final GrantedSubscription granted;
  private final Iterator<String> topics;
  private final @Nullable Message message;
  private @Nullable String current;

  /** Creates a walk that looks up each topic's message when it reaches the topic. */
  RetainedWalk(GrantedSubscription granted, Iterator<String> topics) {
    this.granted = granted;
    this.topics = topics;
    this.message = null;
  }

  /** Creates a walk over one topic, with its message if that is already known. */
  RetainedWalk(GrantedSubscription granted, String topic, @Nullable Message message) {
    this.granted = granted;
    this.topics = List.of(topic).iterator();
    this.message = message;
  }

  GrantedSubscription granted() {
    return granted;
  }

  /** The message to send; null if it has to be looked up. */
  @Nullable Message message() {
    return message;
  }

  /** Returns the current topic, or null at the end. Only {@link #next} advances it. */
  @Nullable String topic() {
    if (current == null && topics.hasNext()) {
      current = topics.next();
    }
    return current;
  }

  void next() {
    current = null;
  }
}
