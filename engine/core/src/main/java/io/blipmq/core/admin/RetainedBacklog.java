package io.blipmq.core.admin;

import io.blipmq.api.Message;
import io.blipmq.api.internal.subscriber.RetainedTopics;
import io.blipmq.core.delivery.Positions;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Tells the retained values that predate a group's backlog from those that the group will deliver.
 * For threads that may wait, because it can read the journal.
 */
record RetainedBacklog(Registry registry, Positions group) {
  private static final Message NONE = Message.of("");

  /** Returns each topic's value, or an empty message if a retained one waits for the group. */
  List<Map.Entry<String, Message>> valuesBefore(List<String> names) {
    // Read first: a confirmed value is in its topic already, so the search cannot miss it.
    Map<String, Message> values = new LinkedHashMap<>();
    for (String name : names) {
      Message value = registry.tables().retained().value(name).confirmed();
      values.put(name, value == null ? NONE : value);
    }
    names.stream()
        .flatMap(name -> Stream.ofNullable(registry.topics().findStoring(name)))
        .distinct()
        .flatMap(topic -> topic.partitions().stream())
        .forEach(partition -> clearWaiting(partition, values));
    return values.entrySet().stream().map(Map.Entry::copyOf).toList();
  }

  private void clearWaiting(Partition partition, Map<String, Message> values) {
    if (group.position(partition) < 0) {
      return;
    }
    BrokerTopic topic = partition.topic();
    var ignored =
        MessageScan.run(
            partition,
            group.committed(partition),
            Long.MAX_VALUE,
            (offset, message) -> {
              boolean waits =
                  RetainedTopics.isChange(message)
                      && !topic.isExpired(message)
                      && group.unsettled(partition, offset, offset + 1) > 0;
              if (waits) {
                values.replace(topic.nameOf(message), NONE);
              }
              return !waits || topic.isPattern();
            });
  }
}
