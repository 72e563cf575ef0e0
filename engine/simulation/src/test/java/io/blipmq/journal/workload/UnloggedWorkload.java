package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.internal.BridgeClient;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Two bridges read a topic whose messages mostly have QoS 0, so they defer their records. Once the
 * journal has a later message, no restart may move them back before the messages that they passed.
 */
public final class UnloggedWorkload implements SimulationWorkload {
  private static final String TOPIC = "unlogged";
  private static final List<String> GROUPS = List.of("bridge-a", "bridge-b");

  private final SimulationWorld world;
  private final Random random;

  /** Each group's position in this broker. */
  private final Map<String, Long> passed = new HashMap<>();

  /** Each group's position before the last synced message. */
  private final Map<String, Long> recorded = new HashMap<>();

  public UnloggedWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(4, () -> publish(QoS.AT_MOST_ONCE, random.nextInt(8) == 0 ? 40 : 1));
    actions.always(4, () -> read(GROUPS.get(random.nextInt(GROUPS.size()))));
    actions.add(2, this::publishToJournal);
  }

  private void publish(QoS qos, int count) {
    if (!world.broker().hasTopic(TOPIC)) {
      world.broker().admin().create(TOPIC, TopicOptions.defaults());
    }
    Message message =
        Message.builder("x").qos(qos).createdMillis(world.time().wallMillis()).build();
    for (int i = 0; i < count; i++) {
      world.publish(world.broker().topic(TOPIC), message, Durability.MEMORY, _ -> {});
    }
  }

  private void publishToJournal() {
    publish(QoS.AT_LEAST_ONCE, 1);
    // The first sync ends a round of records that is under way, and the second the next round.
    world.sync();
    world.sync();
    if (world.hasRoom()) {
      recorded.putAll(passed);
    }
  }

  private void read(String group) {
    if (!world.broker().hasTopic(TOPIC)) {
      return;
    }
    var options =
        SubscribeOptions.group(group)
            .withMaxRetries(BridgeClient.MAX_RETRIES)
            .withQos(QoS.AT_MOST_ONCE);
    ConsumerState reader = world.broker().subscribe(TOPIC, options, () -> {});
    try {
      reader.addCredit(Integer.MAX_VALUE, 0);
      reader.poll((_, _, _, _, _) -> true, Integer.MAX_VALUE);
      passed.put(group, reader.positions().getFirst().committed());
    } finally {
      world.broker().unsubscribe(reader);
    }
  }

  @Override
  public void restarted(boolean lossy) {
    passed.clear();
    recorded.forEach((group, least) -> {
      ConsumerState reader =
          world
              .broker()
              .subscribe(
                  TOPIC,
                  SubscribeOptions.group(group).withMaxRetries(BridgeClient.MAX_RETRIES),
                  () -> {});
      Position position = reader.positions().getFirst();
      world.broker().unsubscribe(reader);
      world.check(
          position.committed() >= least, "%s had passed %d, but has %s", group, least, position);
    });
  }

  @Override
  public void finish() {
    recorded.clear();
    world.deleteTopic(TOPIC);
  }
}
