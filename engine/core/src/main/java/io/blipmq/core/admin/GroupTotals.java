package io.blipmq.core.admin;

import io.blipmq.api.SubscriptionStats;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import java.time.Duration;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * A group's figures over all its topics.
 *
 * @param stats the sums, without positions. The age and the pinned bytes are the highest of any
 *     topic, because topics share segments.
 * @param topics the names of the topics that it reads
 */
public record GroupTotals(SubscriptionStats stats, List<String> topics) {
  /** Lazily returns the groups whose pattern and name are wanted. Any thread. */
  public static Stream<GroupTotals> all(Registry registry, BiPredicate<String, String> wanted) {
    return registry.subscriptions().all().stream()
        .filter(one -> one.named() && !one.pattern().isEmpty())
        .filter(one -> wanted.test(one.pattern(), one.name()))
        .map(GroupTotals::of);
  }

  private static GroupTotals of(Subscription group) {
    List<BrokerTopic> topics =
        group.lock.call(
            () -> group.cursors().stream().map(Cursor::brokerTopic).distinct().toList());
    var none =
        new SubscriptionStats(
            group.pattern(),
            group.name(),
            group.isPaused(),
            group.consumers().size(),
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            Duration.ZERO,
            0,
            List.of());
    return new GroupTotals(
        topics.stream().map(new SubscriptionReport(group)::stats).reduce(none, GroupTotals::add),
        topics.stream().map(BrokerTopic::name).toList());
  }

  private static SubscriptionStats add(SubscriptionStats sum, SubscriptionStats one) {
    return new SubscriptionStats(
        sum.pattern(),
        sum.name(),
        sum.paused(),
        one.consumers(),
        sum.lag() + one.lag(),
        sum.inFlight() + one.inFlight(),
        sum.delivered() + one.delivered(),
        sum.acknowledged() + one.acknowledged(),
        sum.redelivered() + one.redelivered(),
        sum.expired() + one.expired(),
        sum.dropped() + one.dropped(),
        sum.lost() + one.lost(),
        sum.deadLettered() + one.deadLettered(),
        (sum.oldestUnsettled().compareTo(one.oldestUnsettled()) > 0 ? sum : one).oldestUnsettled(),
        Math.max(sum.pinnedBytes(), one.pinnedBytes()),
        List.of());
  }
}
