package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.topic.MemoryEviction;
import io.blipmq.journal.PublisherClocks;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Groups miss a burst of readings with a TTL, and then catch up together from the journal. All but
 * the first find its pages within their polls, and none may get a reading that has expired.
 */
public final class ExpiringBacklogWorkload implements SimulationWorkload {
  private static final String TOPIC = "readings";
  private static final List<String> GROUPS = List.of("archive", "alarms");
  private static final int MAX_TTL_MILLIS = 4_000;

  private final SimulationWorld world;
  private final Random random;

  /** When the TTL of each confirmed reading has certainly ended. */
  private final Map<String, Long> expiryMillis = new HashMap<>();

  private int published;

  public ExpiringBacklogWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    // A wall clock that goes back revives an expired message in the journal.
    if (!world.time().jumping()) {
      actions.always(1, this::catchUpAfterBurst);
    }
  }

  private void catchUpAfterBurst() {
    GROUPS.forEach(group -> world.broker().unsubscribe(join(group)));
    for (int left = 4 + random.nextInt(12); left > 0; left--) {
      publish();
    }
    evictBacklogs();
    world.advance(Duration.ofMillis(random.nextInt(2 * MAX_TTL_MILLIS)));
    GROUPS.forEach(this::catchUp);
  }

  private ConsumerState join(String group) {
    var options = SubscribeOptions.group(group).withQos(QoS.AT_MOST_ONCE);
    return world.broker().subscribe(TOPIC, options, () -> {});
  }

  private void publish() {
    String name = "reading " + published++;
    int ttlMillis = 1 + random.nextInt(MAX_TTL_MILLIS);
    SimulationTrace.say("publish %s for %d ms", name, ttlMillis);
    Message reading =
        Message.builder(name + " ".repeat(random.nextInt(600)))
            .createdMillis(PublisherClocks.createdMillis(world, published))
            .ttlMillis(ttlMillis)
            .build();
    world.publish(world.broker().topic(TOPIC), reading, Durability.MEMORY, _ -> {});
    expiryMillis.put(name, world.time().millis() + ttlMillis);
  }

  private void evictBacklogs() {
    MemoryEviction memory = world.broker().topic(TOPIC).partitions().getFirst().memoryEviction();
    for (MemoryEviction.Unread backlog : memory.usage().unread()) {
      while (memory.evict(backlog) >= 0) {
        SimulationTrace.say("a part of a backlog of readings leaves memory");
      }
    }
  }

  private void catchUp(String group) {
    ConsumerState reader = join(group);
    try {
      reader.addCredit(Integer.MAX_VALUE, 0);
      do {
        List<String> got = new ArrayList<>();
        reader.poll((_, _, _, _, message) -> got.add(message.text().strip()), Integer.MAX_VALUE);
        for (String name : got) {
          long lateMillis = world.time().millis() - expiryMillis.getOrDefault(name, Long.MAX_VALUE);
          world.check(lateMillis < 0, "%s gets %s %d ms after its TTL", group, name, lateMillis);
        }
      } while (world.stepReading());
    } finally {
      world.broker().unsubscribe(reader);
    }
  }

  @Override
  public void finish() {
    world.deleteTopic(TOPIC);
  }
}
