package io.blipmq.core.registry;

import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicName;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.LightEntry;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.TopicEntry;
import io.blipmq.core.topic.TopicRow;
import io.blipmq.core.topic.arrival.ArrivalClock;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.arrival.Removal;
import java.util.List;

/**
 * Finds out whether making room for a replay's subscription removes messages that it was to read,
 * before it has cursors that could notice. Guarded by the registry's lock.
 */
public final class OpeningReplay {
  private final ArrivalClock clock;
  private List<String> patterns = List.of();
  private StartPosition start = StartPosition.earliest();
  private long since;
  private boolean missed;

  OpeningReplay(ArrivalClock clock) {
    this.clock = clock;
  }

  /** Watches for a replay that has drawn a number from {@link Epochs#since}. */
  public void begin(List<String> patterns, StartPosition start, long since) {
    this.patterns = patterns;
    this.start = start;
    this.since = since;
  }

  /** Returns whether the replay has lost messages. */
  public boolean hasMissed() {
    return missed;
  }

  /** Stops watching. */
  public void end() {
    patterns = List.of();
    missed = false;
  }

  /** Notes that a topic is about to lose its messages, or those that are only in memory. */
  void removing(TopicEntry entry, boolean memoryOnly) {
    if (missed
        || patterns.isEmpty()
        || patterns.stream().noneMatch(one -> TopicName.matches(one, entry.name()))) {
      return;
    }
    missed =
        switch (entry) {
          case TopicRow row -> row.first() < row.endOffset() && reads(row);
          case LightEntry light ->
              light.first() < light.endOffset()
                  && !(start instanceof StartPosition.Offset at
                      && at.offset() >= light.endOffset());
          case BrokerTopic topic ->
              topic.partitions().stream().anyMatch(one -> reads(one, memoryOnly));
        };
  }

  private boolean reads(TopicRow topic) {
    return switch (start) {
      case StartPosition.Offset at -> at.offset() < topic.endOffset();
      case StartPosition.Time at ->
          at.time().toEpochMilli() <= Math.max(topic.oldestMillis(), topic.newestMillis());
      default -> true;
    };
  }

  private boolean reads(Partition partition, boolean memoryOnly) {
    Removal last =
        memoryOnly ? partition.arrivals().unloggedRemoval() : partition.arrivals().removal();
    return last.arrival() != 0
        && last.concerns(new ArrivalMark(0, 0, since), clock)
        && firstOffset(partition) <= last.offset();
  }

  private long firstOffset(Partition partition) {
    if (start instanceof StartPosition.Time at) {
      long offset = partition.placeAt(at.time().toEpochMilli()).offset();
      // From the first kept message, the search continues in the log.
      return offset > partition.firstKept() ? offset : 0;
    }
    return start instanceof StartPosition.Offset at ? at.offset() : 0;
  }
}
