package io.blipmq.core.registry;

import io.blipmq.api.internal.Patterns;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.FilterShapes;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds the subscriptions that read a topic. Each subscription has a set of filters: its own topic
 * or pattern, or those that its session adds and removes. Changes require the registry lock.
 */
final class FilterIndex {
  /** The overhead of a filter in bytes, in this index and in its session together. */
  private static final long FILTER_BYTES = 320;

  private final MemoryBudget budget;
  private final Map<Subscription, Set<String>> filters = new ConcurrentHashMap<>();
  private final Map<String, Set<Subscription>> readers = new ConcurrentHashMap<>();

  /** Like {@code readers}, for the filters that a tail serves. */
  private final Map<String, Set<Subscription>> sharing = new ConcurrentHashMap<>();

  private final FilterShapes shapes = new FilterShapes();

  /** Rises whenever a filter is added, removed or shared. */
  private long version;

  FilterIndex(MemoryBudget budget) {
    this.budget = budget;
  }

  /** Returns the memory that a filter takes. */
  static long bytes(String filter) {
    return FILTER_BYTES + MemoryBudget.textBytes(filter);
  }

  Set<String> of(Subscription subscription) {
    return filters.getOrDefault(subscription, Set.of());
  }

  long version() {
    return version;
  }

  /** Returns distinct filters that match a topic, including all that subscriptions have. */
  List<String> candidates(String topic) {
    return shapes.candidates(topic);
  }

  /** Adds a filter; false if the subscription has it. */
  boolean add(Subscription subscription, String filter) {
    boolean added =
        filters.computeIfAbsent(subscription, key -> ConcurrentHashMap.newKeySet(4)).add(filter);
    if (added) {
      budget.state().take(bytes(filter), subscription.identity().passive());
      readers.computeIfAbsent(filter, key -> ConcurrentHashMap.newKeySet(1)).add(subscription);
      shapes.add(filter);
      version++;
      subscription.filterChanged(of(subscription), filter);
    }
    return added;
  }

  /** Removes a filter; false if the subscription does not have it. */
  boolean remove(Subscription subscription, String filter) {
    Set<String> left = filters.get(subscription);
    if (left == null || !left.remove(filter)) {
      return false;
    }
    unindex(subscription, filter);
    subscription.filterChanged(left, filter);
    return true;
  }

  private void unindex(Subscription subscription, String filter) {
    budget.state().take(-bytes(filter), subscription.identity().passive());
    shapes.remove(filter);
    version++;
    remove(readers, subscription, filter);
    remove(sharing, subscription, filter);
  }

  private static void remove(
      Map<String, Set<Subscription>> from, Subscription subscription, String filter) {
    from.computeIfPresent(
        filter,
        (key, others) -> {
          others.remove(subscription);
          return others.isEmpty() ? null : others;
        });
  }

  /** Notes that a tail serves one of a subscription's filters. */
  void share(Subscription subscription, String filter) {
    version++;
    sharing.computeIfAbsent(filter, key -> ConcurrentHashMap.newKeySet(1)).add(subscription);
    remove(readers, subscription, filter);
  }

  /** Returns the subscription's filters that match a topic, and that no tail serves. */
  List<String> withCursors(Subscription subscription, String topic) {
    return matching(subscription, topic).filter(one -> hasCursors(subscription, one)).toList();
  }

  boolean readsWithCursors(Subscription subscription, String topic) {
    return matching(subscription, topic).anyMatch(one -> hasCursors(subscription, one));
  }

  private boolean hasCursors(Subscription subscription, String filter) {
    return readers.getOrDefault(filter, Set.of()).contains(subscription);
  }

  /** Returns the subscription's filters that match a topic, or overlap a pattern topic. */
  private Stream<String> matching(Subscription subscription, String topic) {
    Set<String> own = of(subscription);
    return Patterns.hasWildcard(topic)
        ? own.stream().filter(filter -> Patterns.overlap(filter, topic))
        : shapes.candidates(topic).stream().filter(own::contains);
  }

  /** Whether a subscription has this very filter, and no tail serves it. */
  boolean hasWithCursors(String filter) {
    return readers.containsKey(filter);
  }

  /** Removes all filters of a subscription. */
  void forget(Subscription subscription) {
    Set.copyOf(of(subscription)).forEach(filter -> unindex(subscription, filter));
    filters.remove(subscription);
  }

  /** Whether one of the subscription's filters matches the topic. */
  boolean reads(Subscription subscription, String topic) {
    return matching(subscription, topic).findAny().isPresent();
  }

  /**
   * Visits the subscriptions that read a topic, once for each matching filter that no tail serves.
   * Any thread.
   */
  void forEachReading(String topic, Consumer<Subscription> visitor) {
    for (String filter : shapes.candidates(topic)) {
      readers.getOrDefault(filter, Set.of()).forEach(visitor);
    }
  }

  /** Returns the subscriptions that read a topic, oldest first. Any thread. */
  Set<Subscription> reading(String topic, boolean throughTails) {
    Set<Subscription> found = new TreeSet<>(Comparator.comparingLong(Subscription::serial));
    List<String> candidates =
        Patterns.hasWildcard(topic)
            ? Stream.concat(readers.keySet().stream(), sharing.keySet().stream())
                .filter(filter -> Patterns.overlap(filter, topic))
                .toList()
            : shapes.candidates(topic);
    for (String filter : candidates) {
      found.addAll(readers.getOrDefault(filter, Set.of()));
      if (throughTails) {
        found.addAll(sharing.getOrDefault(filter, Set.of()));
      }
    }
    return found;
  }
}
