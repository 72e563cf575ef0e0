package io.blipmq.core.topic;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.arrival.ArrivalClock;

/**
 * What a resting topic keeps of its partition. Immutable.
 *
 * @param state as in a checkpoint
 * @param purged see {@link Partition#purged}
 * @param removedMoment when the last message before the history was removed, by {@link
 *     ArrivalClock#moment}
 * @param count see {@link Partition#count}
 * @param restarted whether it has had no message since the broker started
 * @param expiresNanos when the last TTL ends; 0 unless every message is known to have one
 */
public record PartitionRow(
    LogRecord.PartitionState state,
    long purged,
    long removedMoment,
    long count,
    boolean restarted,
    long expiresNanos) {}
