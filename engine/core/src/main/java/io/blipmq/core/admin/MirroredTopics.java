package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The patterns that running mirrors copy from other brokers. Any thread. */
public final class MirroredTopics {
  private final List<String> patterns = new CopyOnWriteArrayList<>();

  MirroredTopics() {}

  /** Adds a mirror's patterns, and returns an action that removes them. */
  Runnable add(List<String> mirrored) {
    List<String> added = List.copyOf(mirrored);
    patterns.addAll(added);
    return () -> added.forEach(patterns::remove);
  }

  /** Returns whether a pattern can match a mirrored topic. */
  public boolean overlap(String pattern) {
    return patterns.stream().anyMatch(mirrored -> Patterns.overlap(mirrored, pattern));
  }

  /** Refuses a client's publish to a mirrored topic, because the source would never get it. */
  public void checkPublish(String topic) {
    for (String pattern : patterns) {
      if (TopicName.matches(pattern, topic)) {
        throw new BlipException.NotPermitted(
            "this broker only mirrors topic " + topic + "; publish to its source instead");
      }
    }
  }
}
