package io.blipmq.core.admin;

import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicName;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionTotals;
import io.blipmq.core.registry.DeadLetterTotals;
import io.blipmq.core.registry.Registry;
import java.util.Comparator;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * A group's figures over all its topics.
 *
 * @param stats see {@link SubscriptionTotals}
 * @param topics how many topics it reads
 */
public record GroupTotals(SubscriptionStats stats, int topics, DeadLetterTotals deadLetters) {
  /** Lazily returns the wanted groups, sorted by pattern and name. For threads that may wait. */
  static Stream<GroupTotals> all(
      Registry registry, String prefix, BiPredicate<String, String> wanted) {
    return named(registry)
        .filter(one -> !one.pattern().isEmpty() && wanted.test(one.pattern(), one.name()))
        .filter(one -> one.pattern().startsWith(prefix) || matchesAny(registry, one, prefix))
        .map(one -> of(registry, one));
  }

  /** Returns the groups and persistent sessions, without the broker's own. */
  static Stream<Subscription> named(Registry registry) {
    return registry.subscriptions().all().stream()
        .filter(one -> one.named() && !DeadLetters.isResending(one.pattern(), one.name()))
        .sorted(Comparator.comparing(Subscription::pattern).thenComparing(Subscription::name));
  }

  private static boolean matchesAny(Registry registry, Subscription group, String prefix) {
    String pattern = group.pattern();
    if (registry.topics().patterns().overlapping(pattern).stream()
        .anyMatch(topic -> topic.name().startsWith(prefix))) {
      return true;
    }
    return TopicName.isPattern(pattern)
        && prefix.startsWith(pattern.split("[+#]", -1)[0])
        && registry
            .topics()
            .entries(prefix, "")
            .anyMatch(topic -> TopicName.matches(pattern, topic.name()));
  }

  private static GroupTotals of(Registry registry, Subscription group) {
    SubscriptionTotals totals = SubscriptionTotals.of(group);
    return new GroupTotals(
        totals.stats(),
        totals.topics(),
        registry.deadLetters().topics().totals(group.pattern(), group.name()));
  }
}
