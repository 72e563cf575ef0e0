package io.blipmq.core.admin;

import io.blipmq.api.Message;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import io.blipmq.core.delivery.Positions;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;

/**
 * Tells the retained values that predate a group's backlog from those that the group will deliver.
 * For threads that may wait, because it can read the journal.
 */
record RetainedBacklog(Registry registry, Positions group) {
  private static final Message NONE = Message.of("");

  /** Returns a topic's value, or an empty message if a retained one waits for the group. */
  Message valueBefore(String name) {
    // Read first: a confirmed value is in its topic already, so the search cannot miss it.
    Message value = registry.tables().retained().value(name).confirmed();
    BrokerTopic topic = registry.topics().find(name);
    boolean waits = topic != null && topic.partitions().stream().anyMatch(this::holdsRetained);
    return value == null || waits ? NONE : value;
  }

  private boolean holdsRetained(Partition partition) {
    if (group.position(partition) < 0) {
      return false;
    }
    boolean[] found = {false};
    var ignored =
        MessageScan.run(
            partition,
            group.committed(partition),
            Long.MAX_VALUE,
            (offset, message) -> {
              found[0] =
                  RetainedTopics.isChange(message)
                      && !partition.topic().isExpired(message)
                      && group.unsettled(partition, offset, offset + 1) > 0;
              return !found[0];
            });
    return found[0];
  }
}
