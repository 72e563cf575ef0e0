package io.blipmq.core.context;

import io.blipmq.api.Message;
import io.blipmq.core.lock.DeferringLock;
import io.blipmq.core.topic.EngineServices;
import org.jspecify.annotations.Nullable;

/** The view of a subscription that its parts in other packages have. Any thread. */
public interface SubscriptionContext {
  /** Returns the subscription's number in the journal. */
  int id();

  /** Returns the group's name, or {@code #} and a number. */
  String name();

  /** Returns the topic or pattern. */
  String pattern();

  /** Returns whether the subscription is a group. */
  boolean named();

  /** Returns whether running jobs stay with their workers across a restart. */
  boolean keepsLeases();

  /** Returns the settings in force. */
  SubscriptionSettings settings();

  /** Returns the lock that guards the subscription and all its parts. */
  DeferringLock lock();

  EngineServices services();

  /** Returns the key that orders a message; only groups order by key. */
  default @Nullable String laneKey(Message message) {
    return named() ? message.keyOrNull() : null;
  }
}
