package io.blipmq.gateway.jsonlines;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Chooses the recipient of a message for one subscriber: a random current subscriber, or else the
 * first to subscribe later. Any thread. Broadcast messages do not use this class.
 *
 * <p>The header {@link #HEADER} names the recipient: a subscriber's number, a negative number that
 * identifies a waiting message, or 0 for no subscriber of this protocol. The numbers of waiting
 * messages per topic, and of such topics, are limited; the oldest are evicted.
 */
final class SingleDeliveries {
  /** The header that names a message's recipient. */
  static final String HEADER = "jsonlines-one";

  static final long NOBODY = 0;

  private static final int MAX_TOPICS = 10_000;

  private final ReentrantLock lock = new ReentrantLock();
  private final Map<String, List<Long>> subscribers = new HashMap<>();
  private final Map<String, Set<Long>> waiting = new LinkedHashMap<>();
  private final Map<String, Long> cacheBegins = new LinkedHashMap<>();
  private long last;

  /** Registers a subscriber of a topic, and returns its number. */
  long join(String topic) {
    lock.lock();
    try {
      long number = ++last;
      subscribers.computeIfAbsent(topic, key -> new ArrayList<>(1)).add(number);
      return number;
    } finally {
      lock.unlock();
    }
  }

  void leave(String topic, long number) {
    lock.lock();
    try {
      List<Long> here = subscribers.getOrDefault(topic, List.of());
      int at = here.indexOf(number);
      if (at >= 0) {
        here.set(at, here.getLast());
        here.removeLast();
        if (here.isEmpty()) {
          subscribers.remove(topic);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the recipient of a new message.
   *
   * @param cached how many messages of the topic may wait; 0 if this one must not
   */
  long choose(String topic, int cached) {
    lock.lock();
    try {
      List<Long> here = subscribers.get(topic);
      if (here != null) {
        return here.get(ThreadLocalRandom.current().nextInt(here.size()));
      }
      return cached == 0 ? NOBODY : -waits(topic, cached);
    } finally {
      lock.unlock();
    }
  }

  private long waits(String topic, int most) {
    long number = ++last;
    Set<Long> here = waiting.computeIfAbsent(topic, key -> new LinkedHashSet<>(4));
    here.add(number);
    if (here.size() > most) {
      here.remove(here.iterator().next());
    }
    if (waiting.size() > MAX_TOPICS) {
      waiting.remove(waiting.keySet().iterator().next());
    }
    return number;
  }

  /**
   * Records the current start of a topic's cache, before single-recipient messages are taken from
   * it. Evicted messages must not return to the cache when that makes room.
   */
  void cacheBegins(int topic, String name, long offset) {
    lock.lock();
    try {
      cacheBegins.merge(topic + "/" + name, offset, Math::max);
      if (cacheBegins.size() > MAX_TOPICS) {
        cacheBegins.remove(cacheBegins.keySet().iterator().next());
      }
    } finally {
      lock.unlock();
    }
  }

  /** Returns the lowest offset that a topic's cache may include. */
  long cacheBegin(int topic, String name) {
    lock.lock();
    try {
      return cacheBegins.getOrDefault(topic + "/" + name, 0L);
    } finally {
      lock.unlock();
    }
  }

  /** Whether a single-recipient message still waits for a subscriber. */
  boolean isWaiting(String topic, long number) {
    lock.lock();
    try {
      return waiting.getOrDefault(topic, Set.of()).contains(number);
    } finally {
      lock.unlock();
    }
  }

  /** Claims a waiting message; false if it is no longer waiting. */
  boolean take(String topic, long number) {
    lock.lock();
    try {
      Set<Long> here = waiting.getOrDefault(topic, Set.of());
      if (!here.contains(number)) {
        return false;
      }
      here.remove(number);
      if (here.isEmpty()) {
        waiting.remove(topic);
      }
      return true;
    } finally {
      lock.unlock();
    }
  }
}
