package io.blipmq.core.registry.recovery;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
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
 * @param lastGroup the largest subscription number in those records
 * @param following whether the engine still follows; a leader also counts uncommitted changes
 */
record FollowerNeeds(EngineNeeds needs, int lastTopic, int lastGroup, BooleanSupplier following)
    implements LogNeeds {
  @Override
  public Need need(int topic, int partition, long first, long last) {
    boolean unseen =
        topic == LogRecord.Publish.ERRORS
            ? partition > lastGroup
            : topic > lastTopic && needs.topics().entry(topic) == null;
    Need need = unseen ? Need.REQUIRED : needs.need(topic, partition, first, last);
    return following.getAsBoolean() ? need : Need.REQUIRED;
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
