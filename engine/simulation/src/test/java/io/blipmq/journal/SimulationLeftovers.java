package io.blipmq.journal;

import io.blipmq.api.BlipException;
import io.blipmq.core.Broker;
import io.blipmq.core.access.BrokerAccess;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.LogRecord.TopicOrigin;
import io.blipmq.core.registry.recovery.EngineNeeds;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.TopicEntry;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Ends a history by deleting what only a user can delete. All other topics must then expire, and
 * the counted memory must return to that of an empty broker. The broker is useless afterward.
 */
public final class SimulationLeftovers {
  /** The tables whose few rows a broker keeps for good. */
  private static final List<String> KEPT_TABLES =
      List.of(
          "clock",
          "epochs",
          "receipts",
          "delayed/canceled",
          "delayed/purged",
          "jobs/named",
          "cluster/levels");

  /** Longer than any delay, TTL or history, even on a clock that is a month behind. */
  private static final Duration LONG_TIME = Duration.ofDays(45);

  /** A delayed message arrives, then it leaves the history, and then its topic is idle. */
  private static final int STAGES = 3;

  private final SimulationWorld world;
  private final Broker broker;
  private final EngineNeeds engine;

  public SimulationLeftovers(SimulationWorld world) {
    this.world = world;
    broker = world.broker();
    engine = (EngineNeeds) broker.explainer().engine().needs();
  }

  public void check() {
    SimulationTrace.say("the end: everything is deleted or expires");
    deleteAll();
    for (int i = 0; i < STAGES; i++) {
      world.passSeconds();
      world.advance(LONG_TIME);
    }
    world.passSeconds();
    List<String> topics = engine.topics().entries("", "").map(TopicEntry::name).toList();
    world.check(topics.isEmpty(), "the unused topics %s stay", topics);

    dropWhatIsKept();
    long leakedBytes = broker.budget().usedBytes() - broker.epochs().removalBytes();
    world.check(leakedBytes == 0, "%d bytes stay counted: %s", leakedBytes, broker.memoryStats());
  }

  private void deleteAll() {
    world.keyspace().close();
    broker.schedules().list().forEach(one -> broker.schedules().delete(one.schedule().name()));
    for (Subscription subscription : List.copyOf(engine.subscriptions().all())) {
      engine.subscriptions().remove(subscription);
      subscription.end(new BlipException.Closed("the history ends"));
    }
    List<String> retaining = broker.retained().matching("#", "").map(Map.Entry::getKey).toList();
    retaining.forEach(broker.admin()::removeRetained);
    for (BrokerTopic topic : List.copyOf(engine.topics().all())) {
      if (topic.origin() != TopicOrigin.IMPLICIT) {
        world.deleteTopic(topic.name());
      }
    }
  }

  /** The index for lookups stays until memory is short. */
  private void dropWhatIsKept() {
    for (String name : KEPT_TABLES) {
      Table table = broker.table(name);
      List.copyOf(table.entries().keySet()).forEach(key -> table.remove(key, Table.NOBODY));
    }
    // The version of the stored streams.
    broker.table(BrokerAccess.DECLARED_STREAMS).remove("#", Table.NOBODY);
    MemoryBudget budget = broker.budget();
    long shortage = budget.ceilingBytes();
    budget.take(shortage);
    broker.explainer().finder().reclaim();
    budget.release(shortage);
  }
}
