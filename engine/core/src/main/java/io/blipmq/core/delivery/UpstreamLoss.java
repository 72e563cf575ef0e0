package io.blipmq.core.delivery;

import io.blipmq.core.topic.arrival.Missed;

/** Tells subscribers of messages that never reached this broker. Stateless. */
public final class UpstreamLoss {
  /** It names no topic, because the subscriber may not be allowed to see it. */
  public static final String REASON = "they did not reach this broker from the one that it mirrors";

  private UpstreamLoss() {}

  /** Gives a subscription a possible gap, if it is one that hears of gaps. Any thread. */
  public static void tell(Subscription subscription) {
    SubscriberState state = subscription.subscriber;
    if (state != null) {
      subscription.lock.run(() -> state.gaps.add(Missed.POSSIBLE, REASON));
    }
  }
}
