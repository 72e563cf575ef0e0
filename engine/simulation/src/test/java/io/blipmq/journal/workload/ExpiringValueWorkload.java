package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.journal.PublisherClocks;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** Retained values that must stay until their TTL ends, and must then leave the broker. */
public final class ExpiringValueWorkload implements SimulationWorkload {
  private static final int TOPICS = 4;
  private static final int MAX_TTL_MILLIS = 30_000;

  /** The error of an age after jumps of the clock. */
  private static final int SLACK_MILLIS = 2_000;

  private record Value(String text, long endMillis) {}

  private final SimulationWorld world;
  private final Random random;

  /** The values that were confirmed as synced. */
  private final Map<String, Value> values = new TreeMap<>();

  private int published;

  public ExpiringValueWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(2, this::retain);
  }

  private void retain() {
    String topic = "expiring/" + random.nextInt(TOPICS);
    int ttlMillis = random.nextInt(4) == 0 ? 0 : 1 + random.nextInt(MAX_TTL_MILLIS);
    var value =
        new Value(
            "value " + published++,
            ttlMillis == 0 ? Long.MAX_VALUE : world.time().millis() + ttlMillis);
    SimulationTrace.say("retain %s in %s for %d ms", value.text, topic, ttlMillis);
    values.remove(topic);
    Message message =
        Message.builder(value.text)
            .retained()
            .ttlMillis(ttlMillis)
            .createdMillis(PublisherClocks.createdMillis(world, published))
            .build();
    world.publish(world.broker().topic(topic), message, Durability.SYNCED, _ -> {});
    values.put(topic, value);
  }

  @Override
  public void afterStep() {
    values.forEach((topic, value) -> {
      Message kept = world.broker().retained().value(topic).confirmed();
      world.check(
          kept == null
              ? world.time().millis() + SLACK_MILLIS >= value.endMillis
              : kept.text().equals(value.text),
          "%s retains %s instead of %s",
          topic,
          kept,
          value);
    });
  }

  @Override
  public void finish() {
    world.advance(Duration.ofMillis(MAX_TTL_MILLIS));
    world.passSeconds();
    afterStep();
    world
        .broker()
        .retained()
        .matching("expiring/#", "")
        .forEach(one -> world.check(mayStay(one.getValue()), "%s has not expired", one));
  }

  /** A clock that boots a month behind makes the stored values young again. */
  private boolean mayStay(Message value) {
    return value.ttlMillis() == 0 || value.receivedMillis() > world.time().wallMillis();
  }
}
