package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * An absent reader's queue over a quiet and a busy topic, which is trimmed as MQTT sessions are. It
 * must end within the limit, and keep a message of each topic.
 */
public final class TrimWorkload implements SimulationWorkload {
  private static final String PATTERN = "trim/#";
  private static final String QUIET = "trim/a";
  private static final String BUSY = "trim/b";
  private static final String SESSION = "device";

  private final SimulationWorld world;
  private final Random random;

  public TrimWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.add(1, this::trim);
  }

  private void trim() {
    lags();
    Message message = Message.builder("x").createdMillis(world.time().wallMillis()).build();
    for (int i = 0, busy = random.nextInt(8); i <= busy; i++) {
      world.publish(
          world.broker().topic(i == 0 ? QUIET : BUSY), message, Durability.MEMORY, _ -> {});
    }
    world.sync();
    List<Long> before = lags();
    int limit = 2 + random.nextInt(3);
    world.broker().protocolState().trimQueue("", SESSION, limit);
    List<Long> after = lags();
    world.check(
        !world.hasRoom()
            || (after.size() == before.size() && sum(after) == Math.min(limit, sum(before))),
        "a limit of %d leaves %s of %s",
        limit,
        after,
        before);
  }

  private static long sum(List<Long> lags) {
    return lags.stream().mapToLong(Long::longValue).sum();
  }

  /** Creates the queue if it is missing, and returns the lag of each topic that has any. */
  private List<Long> lags() {
    ConsumerState reader =
        world
            .broker()
            .subscribeToFilters(Optional.of(SESSION), SubscribeOptions.unnamed(), () -> {});
    try {
      world.broker().addFilter(reader, PATTERN);
      return reader.positions().stream().map(Position::lag).filter(lag -> lag > 0).toList();
    } finally {
      world.broker().unsubscribe(reader);
    }
  }

  @Override
  public void finish() {
    world.deleteTopic(QUIET);
    world.deleteTopic(BUSY);
    lags();
    world.broker().protocolState().deleteQueue("", SESSION);
  }
}
