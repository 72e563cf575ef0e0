package io.blipmq.core.registry;

import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.topic.BrokerTopic;
import java.util.Optional;

/** The retention of a stream that keeps its entries until they are trimmed. Stateless. */
public final class StreamRetention {
  private StreamRetention() {}

  /** Returns whether a topic is a stream that keeps every entry. */
  public static boolean isUnlimited(BrokerTopic topic) {
    return topic.partitions().size() == 1
        && topic.settings().brokerTimestamps()
        && topic.options().retention().equals(Optional.of(Retention.unlimited()));
  }

  /** Returns the options that a topic would get. A stream's default retention is unlimited. */
  public static TopicOptions applied(BrokerTopic topic, TopicOptions wanted) {
    return wanted.retention().isEmpty() && isUnlimited(topic) ? unlimited(wanted) : wanted;
  }

  /** Returns the options with a retention that keeps everything. */
  public static TopicOptions unlimited(TopicOptions options) {
    return options.withRetention(Retention.unlimited(), options.whenFull());
  }
}
