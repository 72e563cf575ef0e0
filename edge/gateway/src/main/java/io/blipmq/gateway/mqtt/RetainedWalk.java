package io.blipmq.gateway.mqtt;

import io.blipmq.api.Message;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The way through the retained messages of one new subscription. One thread at a time. */
final class RetainedWalk {
  private final GrantedSubscription granted;
  private final Iterator<String> topics;
  private final @Nullable Message message;
  private @Nullable String current;

  /** Of these topics, each with the message that it retains when its turn comes. */
  RetainedWalk(GrantedSubscription granted, Iterator<String> topics) {
    this.granted = granted;
    this.topics = topics;
    this.message = null;
  }

  /** Of one topic, with that message if there is one. */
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

  /** The topic whose turn it is; null at the end. Stays until {@link #next}. */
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
