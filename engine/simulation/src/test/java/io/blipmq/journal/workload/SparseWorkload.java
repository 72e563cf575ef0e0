package io.blipmq.journal.workload;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.LogStats;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Scatters small messages among traffic that nobody keeps, so that the journal compacts them and
 * those of all other workloads. They must survive, and take disk space and memory in proportion to
 * their size.
 */
public final class SparseWorkload implements SimulationWorkload {
  private static final String KEPT = "sparse/kept";
  private static final String FILLER = "sparse/filler";
  private static final int FILLER_BYTES = 3_000;

  /** A kept message's record and index entry, and the largest segment of any plan. */
  private static final int KEPT_BYTES = 150;

  private static final int SEGMENT_BYTES = 8_192;

  /** The memory that the timers of other workloads may take meanwhile. */
  private static final int OTHER_MEMORY_BYTES = 64 << 10;

  private final SimulationWorld world;
  private final Random random;

  /** The messages that were confirmed as synced. */
  private final Map<Long, String> kept = new TreeMap<>();

  private int published;

  public SparseWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(
        4,
        () -> {
          for (int i = random.nextInt(6); i >= 0 && published < 400; i--) {
            scatter();
          }
        });
  }

  private void scatter() {
    publish(FILLER, 1, "x".repeat(FILLER_BYTES));
    String text = "kept " + published++;
    kept.put(publish(KEPT, 1_000_000, text), text);
    world.advance(Duration.ofMillis(random.nextInt(500)));
  }

  private long publish(String topic, long retention, String text) {
    if (!world.broker().hasTopic(topic)) {
      world
          .broker()
          .admin()
          .create(topic, TopicOptions.defaults().withRetention(Retention.ofMessages(retention)));
    }
    return world.publish(
        world.broker().topic(topic),
        Message.builder(text).createdMillis(world.time().wallMillis()).build(),
        topic.equals(KEPT) ? Durability.SYNCED : Durability.MEMORY,
        _ -> {});
  }

  @Override
  public void finish() {
    long limit = world.broker().logStats().maxBytes();
    if (limit > 0) {
      checkProportion(limit);
    }
    if (!kept.isEmpty()) {
      checkKept();
    }
    world.deleteTopic(KEPT);
    world.deleteTopic(FILLER);
  }

  /** Other workloads keep messages too, so this checks the growth of journal and memory. */
  private void checkProportion(long limit) {
    long before = heldBytes();
    long memoryBefore = world.broker().budget().usedBytes();
    int count = 0;
    while (count < 100 + limit / 4 / FILLER_BYTES && world.call(this::scatter)) {
      count++;
    }
    long growth = heldBytes() - before;
    world.check(
        growth <= 4L * count * KEPT_BYTES + limit / 8 + 4 * SEGMENT_BYTES,
        "%d small messages take %d bytes: %s",
        count,
        growth,
        world.broker().logStats());
    // A topic keeps its newest chunk in memory, whatever its retention.
    world.deleteTopic(FILLER);
    long memory = world.broker().budget().usedBytes() - memoryBefore;
    world.check(
        memory <= 4L * count * KEPT_BYTES + OTHER_MEMORY_BYTES,
        "%d small messages take %d bytes of memory",
        count,
        memory);
  }

  /** Returns the journal's size after maintenance, without what the next checkpoints will free. */
  private long heldBytes() {
    for (int i = 0; i < 10; i++) {
      world.advance(Duration.ofSeconds(1));
      world.runUntil(() -> false);
    }
    LogStats stats = world.broker().logStats();
    return stats.storedBytes() - stats.unneededBytes();
  }

  /** Reads from the journal itself, because the broker's memory could hide a loss. */
  private void checkKept() {
    LogPage page = world.readJournal(world.broker().topic(KEPT).partitions().getFirst());
    for (int i = 0; i < page.size(); i++) {
      kept.remove(page.offset(i), page.message(i).text());
    }
    world.check(kept.isEmpty(), "the journal has lost %s", kept);
  }
}
