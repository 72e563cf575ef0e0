package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.Retention;
import io.blipmq.api.WhenFull;

/**
 * The retained values of a pattern topic's names. If the topic blocks or fails when it is full,
 * they count toward its limits. They may take only half of those, because the message that clears a
 * value needs room too. Changed under the monitor of their table, and read by any thread.
 */
public final class RetainedQuota {
  private final BrokerTopic topic;
  private volatile Usage used = new Usage(0, 0);

  private record Usage(long values, long bytes) {}

  RetainedQuota(BrokerTopic topic) {
    this.topic = topic;
  }

  /** Throws {@link BlipException.QueueFull} if the values may not grow by so much. */
  public void check(int values, long bytes) {
    if (topic.options().whenFull() == WhenFull.EVICT_OLDEST) {
      return;
    }
    Retention most = topic.retention();
    if (exceeds(used.values, values, most.messages()) || exceeds(used.bytes, bytes, most.bytes())) {
      throw new BlipException.QueueFull(
          "retained values take half of the retention of topic %s (%s); clear some, or alter the topic"
              .formatted(topic.name(), most));
    }
  }

  private boolean exceeds(long taken, long more, long limit) {
    return more > 0 && limit > 0 && perPartition(taken + more) > Math.ceilDiv(limit, 2);
  }

  /** Counts a change of the values. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // only the holder of the table's monitor writes
  public void add(int values, long bytes) {
    if (values != 0 || bytes != 0) {
      used = new Usage(used.values + values, used.bytes + bytes);
    }
  }

  long valuesPerPartition() {
    return perPartition(used.values);
  }

  long bytesPerPartition() {
    return perPartition(used.bytes);
  }

  private long perPartition(long total) {
    return Math.ceilDiv(total, topic.partitions().size());
  }
}
