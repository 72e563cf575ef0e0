package io.blipmq.core.registry;

import io.blipmq.core.topic.BrokerTopic;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * Visits all topics round-robin, a bounded number at a time, so that a hundred thousand idle topics
 * cost no more than a thousand. Topics with a retention of their own have a separate rotation, so
 * that a crowd of others does not delay it. One thread.
 */
public final class TopicRounds {
  private static final int TOPICS_AT_ONCE = 2_000;

  /** In a hurry, a pass over all topics takes at most this many calls. */
  private static final int HURRIED_CALLS = 8;

  private final Rotation plain = new Rotation();
  private final Rotation withRetention = new Rotation();

  /** Visits the next topics, continuing where the last call ended. */
  public void next(TopicRegistry topics, boolean hurried, Consumer<BrokerTopic> action) {
    withRetention.next(topics.withRetention(), hurried, action);
    plain.next(
        topics.all(),
        hurried,
        topic -> {
          if (!topic.retentionConfigured()) {
            action.accept(topic);
          }
        });
  }

  private static final class Rotation {
    private Iterator<BrokerTopic> next = Collections.emptyIterator();

    void next(Collection<BrokerTopic> topics, boolean hurried, Consumer<BrokerTopic> action) {
      int count = Math.max(TOPICS_AT_ONCE, hurried ? topics.size() / HURRIED_CALLS : 0);
      if (!next.hasNext()) {
        next = topics.iterator();
      }
      for (int i = 0; i < count && next.hasNext(); i++) {
        action.accept(next.next());
      }
    }
  }
}
