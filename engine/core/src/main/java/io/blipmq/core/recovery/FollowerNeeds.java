package io.blipmq.core.recovery;

import io.blipmq.core.port.LogNeeds;
import java.util.List;

/**
 * What of the log an engine needs that still reads it. The log has more than the engine has seen,
 * so topics that it does not know may be to come; and only the engine that appends has history
 * leave, with a record that comes here in its turn.
 *
 * @param needs of what has been read
 * @param lastTopic the largest number of a topic in it
 */
record FollowerNeeds(EngineNeeds needs, int lastTopic) implements LogNeeds {
  @Override
  public Need need(int topic, int partition, long first, long last) {
    boolean unseen = topic > lastTopic && needs.topics().entry(topic) == null;
    return unseen ? Need.REQUIRED : needs.need(topic, partition, first, last);
  }

  @Override
  public void evict(int topic, int partition, long last) {}

  @Override
  public void pinned(List<Pin> pins) {
    needs.pinned(pins);
  }

  @Override
  public String heaviest(List<Pin> pins) {
    return needs.heaviest(pins);
  }
}
