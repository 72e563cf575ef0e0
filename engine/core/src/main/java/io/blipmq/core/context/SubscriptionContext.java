package io.blipmq.core.context;

import io.blipmq.core.lock.DeferringLock;
import io.blipmq.core.topic.EngineServices;

/** The view of a subscription that its parts in other packages have. Any thread. */
public interface SubscriptionContext {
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
}
