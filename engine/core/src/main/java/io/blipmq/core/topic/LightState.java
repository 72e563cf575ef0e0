package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.core.topic.arrival.Removal;
import java.util.List;

/**
 * All that a {@link LightTopic} needs to take the place of an awake topic.
 *
 * @param lost the last message before the history
 * @param published the messages since the broker started
 */
public record LightState(long firstOffset, Removal lost, List<Kept> messages, long published) {
  /** A message of the history. */
  public record Kept(Message message, long arrival) {}

  public long endOffset() {
    return lost.offset() + 1 + messages.size();
  }
}
