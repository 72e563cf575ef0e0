package io.blipmq.core.topic;

import io.blipmq.api.KeptResults;
import io.blipmq.api.internal.Patterns;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the pattern topic of a name. Any thread; changes require the registry lock.
 *
 * <p>A pattern topic is an ordinary {@link BrokerTopic} whose name has a wildcard. It stores the
 * messages of every matching name without a topic of its own, and each message carries its name. No
 * two pattern topics overlap, except those that the broker creates for their dead letters.
 */
public final class PatternTopics {
  /** The topic of all Redis channels. */
  public static final String REDIS_CHANNELS = "redis/channels";

  private final Map<String, BrokerTopic> byPattern = new ConcurrentHashMap<>();
  private final FilterShapes shapes = new FilterShapes();

  /** Rises with each change. Guarded by the registry lock. */
  private long version;

  /** Returns whether a name has rules of its own in the broker, so that no pattern takes it. */
  public static boolean isReserved(String name) {
    return name.startsWith(KeptResults.PREFIX)
        || name.equals(PrivateReplies.INBOX)
        || name.equals(REDIS_CHANNELS);
  }

  public void add(BrokerTopic topic) {
    byPattern.put(topic.name(), topic);
    if (!topic.hasDeadLetters()) {
      shapes.add(topic.name());
    }
    version++;
  }

  public void remove(BrokerTopic topic) {
    if (!topic.hasDeadLetters()) {
      shapes.remove(topic.name());
    }
    byPattern.remove(topic.name());
    version++;
  }

  public long version() {
    return version;
  }

  /** Returns the pattern topic that matches a name, whether or not the name has its own topic. */
  public @Nullable BrokerTopic matching(String name) {
    BrokerTopic found =
        name.startsWith(BrokerTopic.DEAD_LETTERS)
            ? StoredNames.covering(this, name)
            : shapes.find(name, byPattern);
    return found == null || isReserved(name) || Patterns.hasWildcard(name) ? null : found;
  }

  /** Returns the pattern topics that may store a name which a filter matches, in order. */
  public List<BrokerTopic> overlapping(String filter) {
    if (byPattern.isEmpty()) {
      return List.of();
    }
    if (!Patterns.hasWildcard(filter) && !filter.startsWith(BrokerTopic.DEAD_LETTERS)) {
      BrokerTopic found = matching(filter);
      return found == null ? List.of() : List.of(found);
    }
    return byPattern.values().stream()
        .filter(topic -> Patterns.overlap(topic.name(), filter))
        .sorted(Comparator.comparing(BrokerTopic::name))
        .toList();
  }
}
