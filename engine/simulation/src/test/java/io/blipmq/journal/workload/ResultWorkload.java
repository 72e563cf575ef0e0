package io.blipmq.journal.workload;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.topic.Partition;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;

/**
 * Workers that store numbered results by key, and send one again at QoS 0 if the journal is full.
 * The journal must get it once there is room, and never after a newer result of its key.
 */
public final class ResultWorkload implements SimulationWorkload {
  private static final String TOPIC = "results/keyed";

  /** Filling takes long, so it is rare and only for small journals. */
  private static final int MAX_FILLS = 2;

  private static final int MAX_FILLED_BYTES = 400_000;

  private final SimulationWorld world;
  private final Random random;

  /** For each key, the last result that this broker has confirmed. */
  private final Map<String, Confirmed> confirmed = new HashMap<>();

  private int sent;
  private int resent;
  private int fills;

  private record Confirmed(int number, long offset) {}

  public ResultWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(4, this::reply);
    actions.add(1, this::checkOrder);
    actions.always(1, this::replyInAFullJournal);
  }

  /** Fills the journal and its margin with results, until some have gone to memory. */
  private void replyInAFullJournal() {
    long limit = world.broker().logStats().maxBytes();
    if (limit == 0 || limit > MAX_FILLED_BYTES || fills++ >= MAX_FILLS) {
      return;
    }
    int goal = resent + 1 + random.nextInt(6);
    for (int i = 0; i < 1_000 && resent < goal; i++) {
      reply();
    }
    if (random.nextBoolean()) {
      checkStored();
    }
  }

  private void reply() {
    String key = "key " + random.nextInt(4);
    int number = ++sent;
    Message.Builder result =
        Message.builder(number + " ".repeat(random.nextInt(2_000)))
            .key(key)
            .createdMillis(world.time().wallMillis());
    long offset;
    try {
      offset = publish(result);
    } catch (BlipException.StorageFull full) {
      SimulationTrace.say("result %d of %s goes to memory", number, key);
      resent++;
      offset = publish(result.qos(QoS.AT_MOST_ONCE));
    }
    confirmed.put(key, new Confirmed(number, offset));
  }

  private long publish(Message.Builder result) {
    return world.publish(world.broker().topic(TOPIC), result.build(), Durability.MEMORY, _ -> {});
  }

  private Partition partition() {
    return world.broker().topic(TOPIC).partitions().getFirst();
  }

  /** Returns the journal's last result of each key. */
  private Map<String, Integer> checkOrder() {
    Map<String, Integer> newest = new HashMap<>();
    LogPage page = world.readJournal(partition());
    for (int i = 0; i < page.size(); i++) {
      int number = Integer.parseInt(page.message(i).text().strip());
      Integer before = newest.put(page.message(i).keyOrNull(), number);
      world.check(before == null || before < number, "result %d follows %d", number, before);
    }
    return newest;
  }

  @Override
  public void restarted(boolean lossy) {
    confirmed.clear();
  }

  @Override
  public void finish() {
    checkStored();
    world.deleteTopic(TOPIC);
    world.passSeconds();
  }

  private void checkStored() {
    Map<String, Integer> newest = new HashMap<>();
    if (world.afterShortage(() -> newest.putAll(checkOrder()))) {
      confirmed.forEach((key, result) ->
          world.check(
              result.offset() < partition().firstLogged()
                  || newest.getOrDefault(key, 0) >= result.number(),
              "the journal lacks result %d of %s",
              result.number(),
              key));
    }
  }
}
