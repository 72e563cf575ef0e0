package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MemoryStatsTest {
  private final Engine engine = Engine.inMemory(BrokerConfig.defaults(4 << 20));

  @Test
  void noShareIsNegativeWhileAnotherThreadPublishes() {
    CompletableFuture<Void> publishing =
        CompletableFuture.runAsync(this::publishMany, Thread.ofPlatform()::start);
    long lowest = 0;
    do {
      lowest = Math.min(lowest, Collections.min(engine.broker.memoryStats().heldBytes().values()));
    } while (!publishing.isDone());

    publishing.join();
    assertThat(lowest).isZero();
  }

  private void publishMany() {
    IntStream.range(0, 100_000).forEach(_ -> engine.publish("t", Engine.qos0("")).confirmed());
  }

  @Test
  void aReleasedMessageNoLongerCountsAsDelayed() {
    Engine delaying = Engine.journaled();
    delaying.publish("t", Message.builder("later").delay(Duration.ofSeconds(1)).build());
    assertThat(delaying.broker.memoryStats().heldBytes().get(MemoryStats.Holder.DELAYED))
        .isPositive();

    delaying.advance(Duration.ofSeconds(2));

    assertThat(delaying.broker.memoryStats().heldBytes().get(MemoryStats.Holder.DELAYED)).isZero();
  }
}
