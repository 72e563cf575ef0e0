package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.StoredNames;
import org.jspecify.annotations.Nullable;

/**
 * Resolves what a request calls a topic: a topic's own name, or a name or narrower pattern inside a
 * pattern topic. Stateless.
 */
final class NamedTopics {
  private NamedTopics() {}

  /** Returns the topic that stores the messages, or null. It may store other names too. */
  static @Nullable BrokerTopic find(Registry registry, String names) {
    BrokerTopic own = registry.topics().find(names);
    BrokerTopic shared =
        own == null ? StoredNames.covering(registry.topics().patterns(), names) : null;
    if (shared != null && !names.startsWith(DeadLetters.PREFIX)) {
      TopicName.checkPattern(names);
    }
    return own == null ? shared : own;
  }

  /** Like {@link #find}, but throws {@link BlipException.TopicNotFound} if there is none. */
  static BrokerTopic require(Registry registry, String names) {
    BrokerTopic found = find(registry, names);
    return found == null ? registry.topics().require(names) : found;
  }

  /** Begins a table's keys for a name. A topic that is created again inherits no entries. */
  static String key(BrokerTopic topic, String name) {
    return topic.serial() + (topic.isPattern() ? "/" + name + "/#" : "");
  }

  /** Like {@link Caller#mayRead}, but a pattern needs the permission for all its names. */
  static boolean mayRead(Caller caller, String names) {
    return Patterns.hasWildcard(names) ? caller.maySubscribe(names) : caller.mayRead(names);
  }
}
