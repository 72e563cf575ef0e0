package io.blipmq.gateway.redis.list;

import io.blipmq.gateway.redis.command.Wait;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The clients that wait for each key, in the order in which they came. A message wakes the first
 * one only, and whoever leaves wakes the next. Any thread.
 */
final class Waiters {
  /** A set is touched only within the map's own atomic operations. */
  private final Map<String, SequencedSet<Wait>> byTopic = new ConcurrentHashMap<>();

  void add(String topic, Wait wait) {
    byTopic.compute(
        topic,
        (name, before) -> {
          SequencedSet<Wait> waits = before == null ? new LinkedHashSet<>() : before;
          waits.add(wait);
          return waits;
        });
  }

  void remove(String topic, Wait wait) {
    byTopic.computeIfPresent(
        topic, (name, waits) -> waits.remove(wait) && waits.isEmpty() ? null : waits);
    wakeFirst(topic);
  }

  boolean has(String topic) {
    return byTopic.containsKey(topic);
  }

  void wakeFirst(String topic) {
    byTopic.computeIfPresent(
        topic,
        (name, waits) -> {
          waits.getFirst().wake();
          return waits;
        });
  }

  void wakeAll(String topic) {
    byTopic.computeIfPresent(
        topic,
        (name, waits) -> {
          waits.forEach(Wait::wake);
          return waits;
        });
  }
}
