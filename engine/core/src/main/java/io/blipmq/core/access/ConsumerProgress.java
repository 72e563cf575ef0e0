package io.blipmq.core.access;

import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.Partition;
import java.util.List;
import java.util.Optional;

/** How far the subscription of a consumer has read. It only looks, and changes nothing. */
public record ConsumerProgress(ConsumerState consumer) {
  /**
   * The progress in one partition.
   *
   * @param next the offset that the subscription reads next
   * @param end the offset after the last confirmed message
   */
  public record Offsets(long next, long end) {}

  /** Returns whether it has read all messages of its topics. */
  public boolean isCaughtUp() {
    return consumer.subscription().positions().isCaughtUp();
  }

  /** Returns, for each partition that it reads, the offset below which everything is settled. */
  public List<Long> committed() {
    Subscription subscription = consumer.subscription();
    return subscription.positions().partitions().stream()
        .map(subscription.positions()::committed)
        .toList();
  }

  /** Returns the progress for a name in a partition; empty if the subscription does not read it. */
  public Optional<Offsets> in(BrokerTopic topic, int partition, String name) {
    if (partition >= topic.partitions().size()) {
      return Optional.empty();
    }
    Partition found = topic.partitions().get(partition);
    long next = consumer.subscription().positions().position(found, name);
    return next < 0 ? Optional.empty() : Optional.of(new Offsets(next, found.visible()));
  }
}
