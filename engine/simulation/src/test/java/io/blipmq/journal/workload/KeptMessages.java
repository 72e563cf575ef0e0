package io.blipmq.journal.workload;

import io.blipmq.api.Message;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.LightEntry;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.journal.SimulationWorld;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Finds the ids of the messages that the broker still has. */
record KeptMessages(SimulationWorld world, List<ModelMessage> published) {
  /** Returns the messages that a new subscriber could get. */
  Set<Integer> stored(List<String> topics) {
    Set<Integer> ids = new HashSet<>();
    for (String name : topics) {
      if (world.broker().findEntry(name).orElse(null) instanceof LightEntry light) {
        ids.addAll(history(light));
        continue;
      }
      for (Partition partition :
          world.broker().findTopic(name).map(BrokerTopic::partitions).orElse(List.of())) {
        MessageScan.run(
            partition,
            partition.firstKept(),
            partition.visible(),
            (_, message) -> {
              if (message.ttlMillis() == 0) {
                ids.add(ModelMessage.idOf(message));
              }
              return true;
            });
      }
    }
    return ids;
  }

  /** Returns the message that is the value of each of these topics. */
  Map<String, Integer> retained(List<String> topics) {
    Map<String, Integer> values = new TreeMap<>();
    for (String topic : topics) {
      Message value = world.broker().retained().value(topic).confirmed();
      if (value != null) {
        values.put(topic, ModelMessage.idOf(value));
      }
    }
    return values;
  }

  /** Returns the ids of a light topic's history, which are its latest messages. Wakes nothing. */
  private List<Integer> history(LightEntry topic) {
    return published.reversed().stream()
        .filter(one -> one.topic.equals(topic.name()) && one.confirmed && !one.isDelayed())
        .limit(topic.endOffset() - topic.first())
        .map(one -> one.id)
        .toList();
  }
}
