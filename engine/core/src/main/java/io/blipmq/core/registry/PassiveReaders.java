package io.blipmq.core.registry;

import io.blipmq.api.BlipException;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.MemoryBudget;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The subscriptions that must never make a publisher wait or fail, such as those of browser tokens.
 * Guarded by the registry lock.
 *
 * <p>A passive cursor limits no topic, keeps nothing in the log, and skips messages when memory is
 * short. The subscription itself only borrows its memory (see {@link MemoryBudget}). This class
 * takes that memory back by ending subscriptions, those with the most cursors first.
 */
final class PassiveReaders {
  private final SubscriptionRegistry subscriptions;
  private final MemoryBudget budget;
  private final Map<Subscription, Consumer<BlipException>> whenEvicted = new LinkedHashMap<>();

  PassiveReaders(SubscriptionRegistry subscriptions, MemoryBudget budget) {
    this.subscriptions = subscriptions;
    this.budget = budget;
  }

  void add(Subscription subscription, Consumer<BlipException> evicted) {
    whenEvicted.put(subscription, evicted);
  }

  void remove(Subscription subscription) {
    whenEvicted.remove(subscription);
  }

  /** Ends subscriptions while their memory is needed for state. */
  void makeRoomForState() {
    evictWhile(budget.state()::isOverdrawn);
  }

  /** Ends subscriptions while their memory is needed for messages. */
  void makeRoomForMessages() {
    evictWhile(budget.state()::hasLentTooMuch);
  }

  private void evictWhile(BooleanSupplier needed) {
    if (needed.getAsBoolean()) {
      for (Subscription subscription : largestFirst(cursors -> true)) {
        if (needed.getAsBoolean()) {
          evict(subscription);
        }
      }
    }
  }

  /**
   * Ends the larger half of the subscriptions that have such a cursor; false if none has one.
   * Halving bounds how often a caller has to try again.
   */
  boolean evictHalf(Predicate<Cursor> inTheWay) {
    List<Subscription> found = largestFirst(cursors -> cursors.stream().anyMatch(inTheWay));
    found.subList(0, (found.size() + 1) / 2).forEach(this::evict);
    return !found.isEmpty();
  }

  private List<Subscription> largestFirst(Predicate<List<Cursor>> test) {
    record Sized(Subscription subscription, int cursors) {}
    return whenEvicted.keySet().stream()
        .filter(one -> one.lock.call(() -> test.test(one.cursors())))
        .map(one -> new Sized(one, one.lock.call(() -> one.cursors().size())))
        .sorted(Comparator.comparingInt(Sized::cursors).reversed())
        .map(Sized::subscription)
        .toList();
  }

  /** Ends a subscription, and counts its unread messages as dropped. */
  void evict(Subscription subscription) {
    Consumer<BlipException> evicted = whenEvicted.remove(subscription);
    if (evicted == null) {
      return;
    }
    var reason =
        new BlipException.QueueFull(
            "the broker needs this reader's memory for publishers; follow fewer topics, or raise"
                + " memory_limit_bytes");
    subscription.countLagAsDropped();
    subscriptions.remove(subscription);
    evicted.accept(reason);
    subscription.end(reason);
  }
}
