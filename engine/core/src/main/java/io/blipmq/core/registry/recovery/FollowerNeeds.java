package io.blipmq.core.registry.recovery;

import io.blipmq.core.delivery.attempt.ErrorLog;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.Serials;
import io.blipmq.core.topic.TopicEntry;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Tells the log which messages a follower's engine needs while it is still reading the log. The log
 * is ahead of the engine, so an unknown topic may be one that the engine has not reached yet. Only
 * the leader evicts history, and the follower learns of that from the leader's record.
 *
 * @param needs the needs of the records read so far
 * @param lastTopic the largest topic number in those records
 * @param lastGroup the largest subscription serial in those records
 * @param freshOffset the lowest offset of any later topic that reuses a number
 * @param following whether the engine still follows; a leader also counts uncommitted changes
 */
record FollowerNeeds(
    EngineNeeds needs, int lastTopic, long lastGroup, long freshOffset, BooleanSupplier following)
    implements LogNeeds {
  @Override
  public Need need(int topic, int partition, long first, long last) {
    Need need =
        isUnseen(topic, partition, last)
            ? Need.REQUIRED
            : needs.need(topic, partition, first, last);
    return following.getAsBoolean() ? need : Need.REQUIRED;
  }

  private boolean isUnseen(int topic, int partition, long last) {
    if (topic == LogRecord.Publish.ERRORS) {
      return Serials.of(ErrorLog.lap(last), partition) > lastGroup;
    }
    TopicEntry known = needs.topics().entry(topic);
    boolean mayBeReused =
        topic > 0 && partition != LogRecord.Delay.PARTITION && last >= freshOffset;
    return known == null
        ? topic > lastTopic || mayBeReused
        : mayBeReused && last >= known.endOffset();
  }

  @Override
  public void evict(int topic, int partition, long last) {}

  @Override
  public void afterStored(Consumer<Boolean> listener) {
    listener.accept(following.getAsBoolean());
  }

  @Override
  public void pinned(List<Pin> pins) {
    needs.pinned(pins);
  }

  @Override
  public String heaviest(List<Pin> pins) {
    return needs.heaviest(pins);
  }
}
