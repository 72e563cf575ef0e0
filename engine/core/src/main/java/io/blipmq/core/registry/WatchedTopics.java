package io.blipmq.core.registry;

import io.blipmq.core.topic.BrokerTopic;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The queue of topics that {@link TopicExpiry} checks. Guarded by the registry lock, except for
 * {@link #release}.
 *
 * <p>Two things keep a full broker from checking all its topics for each refusal. A topic with a
 * retained value is <i>parked</i> outside the queue until that value is removed. And the topics
 * that have just joined the queue are known as <i>recent</i>, so they can be checked alone.
 */
final class WatchedTopics {
  private final Queue<Watched> queue = new ArrayDeque<>();
  private final Queue<Recent> recent = new ArrayDeque<>();
  private final Set<BrokerTopic> parked = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Set<BrokerTopic> released = ConcurrentHashMap.newKeySet();
  private final LongSupplier millis;
  private final long recentMillis;

  /** A queued topic, with its end offset at the last check and the time of that offset's change. */
  static final class Watched {
    final BrokerTopic topic;
    long end = -1;
    long sinceMillis;
    boolean readRecorded;

    private Watched(BrokerTopic topic) {
      this.topic = topic;
    }
  }

  private record Recent(Watched watched, long untilMillis) {}

  WatchedTopics(LongSupplier millis, long recentMillis) {
    this.millis = millis;
    this.recentMillis = recentMillis;
  }

  void add(BrokerTopic topic) {
    var one = new Watched(topic);
    queue.add(one);
    long now = millis.getAsLong();
    forgetRecent(now);
    recent.add(new Recent(one, now + recentMillis));
  }

  private void forgetRecent(long nowMillis) {
    while (!recent.isEmpty() && recent.element().untilMillis() < nowMillis) {
      recent.remove();
    }
  }

  /** Takes the next topic out of the queue. The caller requeues it, parks it or lets it go. */
  @Nullable Watched poll() {
    return queue.poll();
  }

  void requeue(Watched one) {
    queue.add(one);
  }

  void park(Watched one) {
    parked.add(one.topic);
  }

  /** Lets go of a deleted topic. One that is queued leaves at its next turn. */
  void forgetParked(BrokerTopic topic) {
    parked.remove(topic);
  }

  boolean isParked(BrokerTopic topic) {
    return parked.contains(topic);
  }

  /** Notes that a topic has lost its retained value. Any thread. */
  void release(BrokerTopic topic) {
    released.add(topic);
  }

  /** Returns the released topics to the queue, and forgets those that are no longer recent. */
  void update() {
    if (!released.isEmpty()) {
      for (Iterator<BrokerTopic> all = released.iterator(); all.hasNext(); ) {
        BrokerTopic topic = all.next();
        all.remove();
        if (parked.remove(topic)) {
          add(topic);
        }
      }
    }
    forgetRecent(millis.getAsLong());
  }

  Collection<Watched> queued() {
    return Collections.unmodifiableCollection(queue);
  }

  /** Returns the recent topics that exist and are not parked. They stay in the queue. */
  List<Watched> recent() {
    recent.removeIf(one -> one.watched().topic.deleted() || isParked(one.watched().topic));
    return recent.stream().map(Recent::watched).toList();
  }

  int queuedCount() {
    return queue.size();
  }

  /** Returns the number of entries, which may include deleted topics. */
  int size() {
    return Math.max(queue.size(), recent.size());
  }

  void retain(Predicate<BrokerTopic> test) {
    queue.removeIf(one -> !test.test(one.topic));
    recent.removeIf(one -> !test.test(one.watched().topic));
  }
}
