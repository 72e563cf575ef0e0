package io.blipmq.api;

import java.util.List;

/**
 * Statistics of one topic: its current state, and its activity since the broker started.
 *
 * @param name the name of the topic
 * @param options the current options of the topic
 * @param partitions the statistics of each partition, in partition order
 * @param publishers the number of open connections that have published to the topic, plus 1 if the
 *     program that embeds the broker has. A connection that publishes to very many topics is
 *     counted only for about the last 64.
 * @param delayed the number of delayed messages that are not yet visible
 * @param drops the messages that the topic's subscriptions missed, by reason
 * @param rates the recent publish and delivery rates
 * @param subscriptions the topic's subscriptions, including those to matching patterns
 */
public record TopicStats(
    String name,
    TopicOptions options,
    List<PartitionStats> partitions,
    long publishers,
    long delayed,
    DropStats drops,
    Rates rates,
    List<SubscriptionStats> subscriptions) {
  public TopicStats {
    partitions = List.copyOf(partitions);
    subscriptions = List.copyOf(subscriptions);
  }

  /** Returns the number of messages currently kept for late subscribers. */
  public long depth() {
    return partitions.stream().mapToLong(PartitionStats::depth).sum();
  }

  /** Returns the memory used by the topic's messages, in bytes. */
  public long bytes() {
    return partitions.stream().mapToLong(PartitionStats::bytes).sum();
  }

  /** Returns the number of messages accepted, including journaled ones from before a restart. */
  public long published() {
    return partitions.stream().mapToLong(PartitionStats::published).sum();
  }
}
