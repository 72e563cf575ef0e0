package io.blipmq.core.topic;

import io.blipmq.api.DropStats;
import io.blipmq.api.PartitionStats;
import io.blipmq.api.Rates;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import java.util.List;

/**
 * A {@link LightTopic} at the moment of a lookup. It has no number in the journal.
 *
 * @param first the first offset that a new subscription can read
 * @param bytes the memory that its history counts
 * @param published the messages since the broker started
 */
public record LightEntry(
    String name, long first, long endOffset, long bytes, long published, double messagesPerSecond)
    implements TopicEntry {
  /** Returns its statistics. It does not know its publishers, readers or deliveries. */
  public TopicStats stats() {
    return new TopicStats(
        name,
        TopicOptions.defaults(),
        List.of(new PartitionStats(0, first, endOffset, bytes, published)),
        0,
        0,
        DropStats.NONE,
        new Rates(messagesPerSecond, 0),
        List.of());
  }
}
