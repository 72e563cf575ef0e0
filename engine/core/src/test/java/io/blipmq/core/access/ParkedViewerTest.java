package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.port.TailLimits;
import io.blipmq.core.topic.Partition;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A viewer that has kept only an offset for the topic {@code f/32}. */
final class ParkedViewerTest {
  @ParameterizedTest
  @CsvSource({
    "false, AT_LEAST_ONCE, nothing, 0, old new",
    "false, AT_LEAST_ONCE, eviction, 1, GAP new",
    "false, AT_LEAST_ONCE, purge, 0, GAP new",
    "true, AT_MOST_ONCE, nothing, 0, old new",
    "true, AT_MOST_ONCE, eviction, 1, GAP new",
    "true, AT_LEAST_ONCE, eviction, 0, old new",
    "true, AT_LEAST_ONCE, purge, 0, GAP new",
    "true, AT_LEAST_ONCE, deletion, 0, GAP new"
  })
  void getsItsBacklogOrIsToldOfTheGap(
      boolean journaled, QoS qos, String event, long dropped, String expected) {
    Engine engine =
        Engine.withTails(
            new TailLimits(0, 0), Engine.defaults(), journaled ? new MemoryLog() : null);
    Page page = new Page(SubscribeOptions.unnamed(), "f/#").connect(engine);
    for (int i = 0; i <= 32; i++) {
      engine.publish("f/" + i, Message.builder(i < 32 ? "other" : "old").qos(qos).build());
      ((TailPartition) engine.broker.topic("f/" + i).indexes().getFirst()).giveWay(Long.MAX_VALUE);
    }
    Partition parked = engine.broker.topic("f/32").partitions().getFirst();

    switch (event) {
      case "eviction" -> assertThat(parked.memoryEviction().evictIdle()).isPositive();
      case "purge" -> engine.broker.admin().purge("f/32");
      case "deletion" -> engine.broker.admin().delete("f/32");
      default -> {}
    }
    engine.publish("f/32", "new");

    assertThat(page.read())
        .hasSize(34)
        .filteredOn(one -> !one.equals("other"))
        .containsExactly(expected.split(" ", -1));
    assertThat(engine.broker.admin().describe("f/32").drops().memory()).isEqualTo(dropped);
  }
}
