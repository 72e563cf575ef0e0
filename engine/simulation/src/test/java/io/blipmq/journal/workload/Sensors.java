package io.blipmq.journal.workload;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.access.PublishBatcher;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.journal.SimulationWorld;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Publishes QoS 0 messages without a confirmation, as a connection does. Their topics may be light.
 */
record Sensors(SimulationWorld world, List<ModelMessage> published) {
  /** Publishes some messages as one read of a connection. */
  void publish(List<ModelMessage> messages) {
    Set<Integer> late = new HashSet<>();
    PublishBatcher batcher =
        new PublishBatcher(
            new PublishBatcher.Owner() {
              @Override
              public PublishListener listenerFor(String topic, Message message) {
                ModelMessage one = published.get(ModelMessage.idOf(message));
                late.add(one.id);
                return world.listener((_, refusal) -> answer(one, refusal));
              }

              @Override
              public void published() {}
            });
    batcher.options(Durability.MEMORY, 0, Routing.byKey());
    for (ModelMessage one : messages) {
      try {
        BrokerTopic topic = world.access().topicUnlessLight(one.topic);
        if (topic == null) {
          batcher.addLight(world.access(), one.topic, one.message);
        } else {
          batcher.add(topic, one.message, null);
        }
      } catch (BlipException e) {
        late.add(one.id);
        answer(one, e.code());
      }
    }
    batcher.flush();
    messages.stream().filter(one -> !late.contains(one.id)).forEach(one -> answer(one, null));
  }

  private static void answer(ModelMessage one, @Nullable ErrorCode refusal) {
    one.confirmed = refusal == null;
    one.refused = refusal != null;
  }
}
