package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/**
 * Sends one message with a TTL to each of many topics, which a forgotten session follows. Each
 * topic must stay until its message expires, and must then be deleted.
 */
public final class OneTimeTopicWorkload implements SimulationWorkload {
  private static final String SESSION = "forgotten";
  private static final int MAX_TOPICS = 8;
  private static final int MAX_TTL_MILLIS = 200_000;
  private static final Duration QUIET = Duration.ofMinutes(1);

  /** The error of an age after jumps of the clock. */
  private static final int SLACK_MILLIS = 2_000;

  private final SimulationWorld world;
  private final Random random;

  /** When the message of each topic expires; only for those that were confirmed as synced. */
  private final Map<String, Long> expiryMillis = new TreeMap<>();

  private boolean subscribed;
  private int published;

  public OneTimeTopicWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(2, this::publish);
    actions.add(1, this::checkDeleted);
  }

  private void subscribe() {
    ConsumerState session =
        world
            .broker()
            .subscribeToFilters(Optional.of(SESSION), SubscribeOptions.unnamed(), () -> {});
    try {
      world.broker().addFilter(session, "once/#");
    } finally {
      world.broker().unsubscribe(session);
    }
    world.sync();
    subscribed = true;
  }

  private void publish() {
    if (!subscribed) {
      subscribe();
    }
    if (expiryMillis.size() < MAX_TOPICS) {
      String topic = "once/" + published++;
      int ttlMillis = 1 + random.nextInt(MAX_TTL_MILLIS);
      SimulationTrace.say("publish to %s for %d ms", topic, ttlMillis);
      Message message =
          Message.builder("").createdMillis(world.time().wallMillis()).ttlMillis(ttlMillis).build();
      world.publish(world.broker().topic(topic), message, Durability.SYNCED, _ -> {});
      expiryMillis.put(topic, world.time().millis() + ttlMillis);
      if (random.nextBoolean()) {
        ModelTopic.leaveMemory(world.broker().topic(topic).partitions().getFirst());
      }
    }
  }

  @Override
  public void afterStep() {
    expiryMillis.forEach((topic, millis) ->
        world.check(
            world.time().millis() + SLACK_MILLIS >= millis || world.broker().hasTopic(topic),
            "%s was deleted with an unsettled message",
            topic));
  }

  /** A message that only the journal has keeps its topic for as long as the history does. */
  private void checkDeleted() {
    long nowMillis = world.time().millis();
    List<String> expired =
        expiryMillis.keySet().stream().filter(one -> expiryMillis.get(one) < nowMillis).toList();
    if (!expired.isEmpty() && !world.time().jumping()) {
      world.passSeconds();
      world.advance(QUIET.plus(world.historyAge()));
      Overdue.check(
          world,
          () ->
              expired.stream()
                  .filter(world.broker()::hasTopic)
                  .map(topic -> topic + " outlives its expired message")
                  .toList());
    }
    expired.forEach(expiryMillis::remove);
  }

  @Override
  public void finish() {
    world.advance(Duration.ofMillis(random.nextInt(2 * MAX_TTL_MILLIS)));
    world.call(this::checkDeleted);
    expiryMillis.clear();
    world.broker().deleteGroup("", SESSION);
  }
}
