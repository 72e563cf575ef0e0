package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import java.util.Arrays;
import java.util.Comparator;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Selects some of the names that a pattern topic stores. Stateless. */
public final class StoredNames {
  private StoredNames() {}

  /** Returns false only if a pattern topic stores a message under a name outside a filter. */
  public static boolean matches(String filter, Message message) {
    String name = message.nameOrNull();
    return name == null || TopicName.matches(filter, name);
  }

  /** Returns the pattern of the names that two overlapping patterns both match. */
  public static String common(String one, String other) {
    String[] left = one.split("/", -1);
    String[] right = other.split("/", -1);
    var levels = new StringJoiner("/");
    for (int i = 0; i < Math.min(left.length, right.length); i++) {
      if (left[i].equals("#") || right[i].equals("#")) {
        String[] rest = left[i].equals("#") ? right : left;
        Arrays.stream(rest).skip(i).forEach(levels::add);
        break;
      }
      levels.add(left[i].equals("+") ? right[i] : left[i]);
    }
    return levels.toString();
  }

  /** Returns the oldest pattern topic that matches every name of a filter, or null. */
  public static @Nullable BrokerTopic covering(PatternTopics patterns, String filter) {
    return patterns.overlapping(filter).stream()
        .filter(topic -> covers(topic, filter))
        .min(Comparator.comparingLong(BrokerTopic::serial))
        .orElse(null);
  }

  /** The last level of a dead-letter name is the group, even after a {@code #}. */
  private static boolean covers(BrokerTopic topic, String filter) {
    String name = topic.name();
    if (!topic.hasDeadLetters()) {
      return Patterns.covers(name, filter);
    }
    String group = name.substring(name.lastIndexOf('/'));
    return filter.endsWith(group)
        && Patterns.covers(
            name.substring(0, name.length() - group.length()),
            filter.substring(0, filter.length() - group.length()));
  }
}
