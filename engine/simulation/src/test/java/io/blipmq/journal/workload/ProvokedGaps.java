package io.blipmq.journal.workload;

import static io.blipmq.api.SubscribeOptions.unnamed;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicOptions;
import io.blipmq.journal.SimulationPage;
import io.blipmq.journal.SimulationWorld;

/** Causes the losses that random actions seldom line up, and checks that a page is told of each. */
record ProvokedGaps(SimulationWorld world) {
  private static final String TOPIC = "brief/a";
  private static final String OTHER = "brief/b";
  private static final String PATTERN = "brief/+";
  private static final int KEPT = 3;

  /** A broker with this much memory remembers fewer than this many removals. */
  private static final int SMALL_BYTES = 256 << 10;

  private static final int MANY_REMOVALS = 30;

  /** Runs all checks. The callback runs before the broker is made to forget its removals. */
  void check(Runnable beforeForgetting) {
    world.deleteTopic(TOPIC);
    var options = TopicOptions.defaults().withRetention(Retention.ofMessages(KEPT));
    world.broker().admin().create(TOPIC, options);
    var ranked = new SimulationPage(PATTERN, unnamed().withPriority(TOPIC));
    var away = new SimulationPage(TOPIC, unnamed());
    ranked.visit(world.broker(), world::stepReading);
    away.visit(world.broker(), world::stepReading);
    publish(TOPIC);
    var start = new StartPosition.Offset(publish(TOPIC));
    expectGap(ranked, 0, () -> {});
    expectGap(new SimulationPage(TOPIC, unnamed().withCapacity(1)), KEPT, () -> {});
    expectGap(new SimulationPage(TOPIC, unnamed()), KEPT + 1, () -> {});
    expectGap(new SimulationPage(TOPIC, unnamed()), 1, () -> world.broker().admin().purge(TOPIC));
    expectGap(new SimulationPage(TOPIC, unnamed().from(start)), 0, () -> {});
    expectGap(new SimulationPage(PATTERN, unnamed()), 1, () -> world.deleteTopic(TOPIC));
    if (world.broker().budget().limitBytes() <= SMALL_BYTES) {
      beforeForgetting.run();
      for (int i = 0; i < MANY_REMOVALS; i++) {
        publish(OTHER);
        world.deleteTopic(OTHER);
      }
    }
    expectGap(away, 0, () -> {});
  }

  /** Connects a page, publishes some messages and runs an action before the page reads. */
  private void expectGap(SimulationPage page, int messages, Runnable action) {
    Runnable loss =
        () -> {
          for (int i = 0; i < messages; i++) {
            publish(TOPIC);
          }
          action.run();
        };
    world.check(page.visit(world.broker(), world::stepReading, loss), "a page is told of no gap");
  }

  private long publish(String topic) {
    Message.Builder message = Message.builder("x").qos(QoS.AT_MOST_ONCE);
    message.createdMillis(world.time().wallMillis());
    return world.publish(world.broker().topic(topic), message.build(), Durability.MEMORY, _ -> {});
  }
}
