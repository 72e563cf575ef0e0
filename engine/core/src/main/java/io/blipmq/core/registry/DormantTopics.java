package io.blipmq.core.registry;

import io.blipmq.core.runtime.EngineClock;
import io.blipmq.core.topic.DormantTopic;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.StateBudget;
import io.blipmq.core.topic.TopicEntry;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Deletes the topics that {@link TopicExpiry} has made dormant: when their history ends, or early
 * with {@code evictUnreadTopics}. Guarded by the registry lock, unless a method says otherwise.
 */
final class DormantTopics {
  private final TopicExpiry expiry;
  private final Registry registry;
  private final RegistryConfig config;
  private final TopicRegistry topics;
  private final StateBudget budget;
  private final Queue<DormantTopic> dormant = new ArrayDeque<>();

  /** The dormant topics, oldest first, if they may be deleted early. */
  private final Queue<DormantTopic> evictable =
      new PriorityQueue<>(
          Comparator.comparingLong(DormantTopic::newestMillis).thenComparingInt(DormantTopic::id));

  /** By dormant topic's id, the offset before which the log has asked to evict messages. */
  private final Map<Integer, Long> evictions = new ConcurrentHashMap<>();

  DormantTopics(TopicExpiry expiry, Registry registry, RegistryConfig config) {
    this.expiry = expiry;
    this.registry = registry;
    this.config = config;
    this.topics = registry.topics();
    this.budget = registry.services().budget().state();
  }

  void add(DormantTopic topic) {
    dormant.add(topic);
    if (config.evictUnreadTopics()) {
      evictable.add(topic);
    }
  }

  /** Returns the number of entries, which may include topics that have woken or gone. */
  int size() {
    return dormant.size();
  }

  void forgetStale() {
    dormant.removeIf(one -> !isCurrent(one));
    evictable.removeIf(one -> !isCurrent(one));
  }

  /** Carries out the requested evictions. Locks once per topic. */
  void evictRequested() {
    for (Integer id : evictions.keySet()) {
      registry.locked(() -> evictNow(id));
    }
  }

  /** Checks the age of the next topics. Locks once per topic. */
  void round(int maxTurns) {
    int turns = registry.locked(() -> Math.min(maxTurns, dormant.size()));
    for (int i = 0; i < turns; i++) {
      registry.locked(this::turn);
    }
  }

  /** Deletes the oldest dormant topics, if that is allowed; returns whether it has deleted any. */
  boolean evictOldest(long targetBytes) {
    long before = budget.usedBytes();
    while (budget.usedBytes() > targetBytes && expiry.mayRemoveNow()) {
      DormantTopic oldest = evictable.poll();
      if (oldest == null) {
        break;
      }
      if (isCurrent(oldest) && !expiry.mustStay(oldest.name())) {
        dropHistory(oldest, oldest.next());
      }
    }
    return budget.usedBytes() < before;
  }

  private boolean turn() {
    DormantTopic next = dormant.poll();
    if (next == null || !isCurrent(next)) {
      return false;
    }
    long ageMillis = config.historyAge().toMillis();
    EngineClock clock = registry.services().clock();
    if (ageMillis > 0 && clock.maySweep() && clock.ageMillis(next.newestMillis()) > ageMillis) {
      dropHistory(next, next.next());
    }
    return isCurrent(next) && dormant.add(next);
  }

  /** Requests the eviction of the messages before an offset, to free log space. Any thread. */
  void evict(DormantTopic topic, long before) {
    if (before > topic.first()) {
      evictions.merge(topic.id(), before, Math::max);
    }
  }

  private boolean evictNow(int id) {
    Long before = evictions.remove(id);
    return before != null
        && topics.entry(id) instanceof DormantTopic topic
        && dropHistory(topic, before);
  }

  private boolean dropHistory(DormantTopic topic, long before) {
    if (!expiry.mayRemoveNow()) {
      return false;
    }
    if (before < topic.next() || expiry.mustStay(topic.name())) {
      topics.partition(topic.id(), 0).ifPresent(partition -> partition.evict(before));
    } else {
      topics.retire(topic, topic.next());
      registry.services().tally().dropped(DropReason.UNREAD, topic.next() - topic.first());
      expiry.removed();
    }
    return true;
  }

  @SuppressWarnings("ReferenceEquality") // identity matters: an equal entry is queued separately
  private boolean isCurrent(TopicEntry entry) {
    return topics.entry(entry.id()) == entry;
  }
}
