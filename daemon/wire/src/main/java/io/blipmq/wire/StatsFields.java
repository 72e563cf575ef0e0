package io.blipmq.wire;

import io.blipmq.api.BrokerStats;
import io.blipmq.api.DropStats;
import io.blipmq.api.PartitionStats;
import io.blipmq.api.Position;
import io.blipmq.api.Rates;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicStats;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Converts statistics to named numbers. The native protocol, HTTP and the command line share the
 * names. Stateless.
 */
public final class StatsFields {
  private StatsFields() {}

  public static Map<String, Long> of(BrokerStats stats) {
    Map<String, Long> fields = new LinkedHashMap<>();
    fields.put("topics", stats.topics());
    fields.put("subscriptions", stats.subscriptions());
    fields.put("published", stats.published());
    fields.put("delivered", stats.delivered());
    fields.put("in_flight", stats.inFlight());
    activity(fields, stats.drops(), stats.rates());
    fields.put("duplicates", stats.dedup().duplicates());
    fields.put("dedup_ids", stats.dedup().ids());
    fields.put("dedup_ids_evicted", stats.dedup().evicted());
    fields.put("memory_bytes", stats.memoryBytes());
    fields.put("memory_limit_bytes", stats.memoryLimitBytes());
    return fields;
  }

  public static Map<String, Long> of(TopicStats stats) {
    Map<String, Long> fields = new LinkedHashMap<>();
    fields.put("partitions", (long) stats.partitions().size());
    fields.put("depth", stats.depth());
    fields.put("bytes", stats.bytes());
    fields.put("published", stats.published());
    fields.put("publishers", stats.publishers());
    fields.put("delayed", stats.delayed());
    activity(fields, stats.drops(), stats.rates());
    return fields;
  }

  private static void activity(Map<String, Long> fields, DropStats drops, Rates rates) {
    fields.put("published_per_second", Math.round(rates.publishedPerSecond()));
    fields.put("delivered_per_second", Math.round(rates.deliveredPerSecond()));
    fields.put("expired", drops.expired());
    fields.put("dropped", drops.dropped());
    fields.put("dropped_capacity", drops.capacity());
    fields.put("dropped_retention", drops.retention());
    fields.put("dropped_memory", drops.memory());
    fields.put("dropped_unread", drops.unread());
    fields.put("dropped_damage", drops.damage());
  }

  public static Map<String, Long> of(PartitionStats stats) {
    Map<String, Long> fields = new LinkedHashMap<>();
    fields.put("depth", stats.depth());
    fields.put("bytes", stats.bytes());
    fields.put("published", stats.published());
    fields.put("first_offset", stats.firstOffset());
    fields.put("next_offset", stats.nextOffset());
    return fields;
  }

  public static Map<String, Long> of(SubscriptionStats stats) {
    Map<String, Long> fields = new LinkedHashMap<>();
    fields.put("consumers", stats.consumers());
    fields.put("lag", stats.lag());
    fields.put("in_flight", stats.inFlight());
    fields.put("delivered", stats.delivered());
    fields.put("acknowledged", stats.acknowledged());
    fields.put("redelivered", stats.redelivered());
    fields.put("expired", stats.expired());
    fields.put("dropped", stats.dropped());
    fields.put("lost", stats.lost());
    fields.put("dead_lettered", stats.deadLettered());
    fields.put("oldest_unsettled_ms", stats.oldestUnsettled().toMillis());
    fields.put("pinned_bytes", stats.pinnedBytes());
    return fields;
  }

  /** Builds a subscription's statistics from its named numbers and {@code paused}. */
  static SubscriptionStats subscription(
      String pattern, String name, ToLongFunction<String> fields, List<Position> positions) {
    return new SubscriptionStats(
        pattern,
        name,
        fields.applyAsLong("paused") != 0,
        fields.applyAsLong("consumers"),
        fields.applyAsLong("lag"),
        fields.applyAsLong("in_flight"),
        fields.applyAsLong("delivered"),
        fields.applyAsLong("acknowledged"),
        fields.applyAsLong("redelivered"),
        fields.applyAsLong("expired"),
        fields.applyAsLong("dropped"),
        fields.applyAsLong("lost"),
        fields.applyAsLong("dead_lettered"),
        Duration.ofMillis(fields.applyAsLong("oldest_unsettled_ms")),
        fields.applyAsLong("pinned_bytes"),
        positions);
  }
}
