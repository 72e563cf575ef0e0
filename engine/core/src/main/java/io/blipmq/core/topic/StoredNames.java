package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/** Selects some of the names that a pattern topic stores. Stateless. */
public final class StoredNames {
  private StoredNames() {}

  /** Returns false only if a pattern topic stores a message under a name outside a filter. */
  public static boolean matches(String filter, Message message) {
    String name = message.nameOrNull();
    return name == null || TopicName.matches(filter, name);
  }

  /** Returns the pattern topic that matches every name of a filter, or null. */
  public static @Nullable BrokerTopic covering(PatternTopics patterns, String filter) {
    return patterns.overlapping(filter).stream()
        .filter(topic -> Patterns.covers(topic.name(), filter))
        .min(Comparator.comparingLong(BrokerTopic::serial))
        .orElse(null);
  }
}
