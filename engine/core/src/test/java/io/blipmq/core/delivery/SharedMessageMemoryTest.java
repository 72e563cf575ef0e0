package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many subscriptions that hold the same large messages do not stop publishers. */
class SharedMessageMemoryTest {
  private static final int MESSAGES = 16;

  @ParameterizedTest
  @CsvSource({"false, 1", "false, 100", "true, 1", "true, 100"})
  void silentSubscriptionsPayOnceForTheSameMessages(boolean journaled, int prefetch) {
    BrokerConfig config = BrokerConfig.defaults(8 << 20);
    Engine engine = journaled ? Engine.on(config, new MemoryLog()) : Engine.inMemory(config);
    List<Engine.Reader> silent =
        IntStream.range(0, 200)
            .mapToObj(i -> SubscribeOptions.group("g" + i).withPrefetch(prefetch))
            .map(group -> engine.reader("firmware", group))
            .toList();
    for (int i = 0; i < MESSAGES; i++) {
      engine.publish("firmware", Message.of(new byte[110_000])).confirmed();
    }
    // Those that read from the log take turns at the memory for pages.
    List<Engine.Reader> waiting = new ArrayList<>(silent);
    for (int step = 0; step < 250 && !waiting.isEmpty(); step++) {
      engine.advance(Duration.ofMillis(100));
      waiting.removeIf(reader -> !reader.poll().isEmpty());
      assertThat(engine.broker.budget().usedBytes()).isLessThan(8 << 20);
    }

    assertThat(waiting.size()).as("subscriptions that got nothing").isZero();
    engine.publish("other", "a").confirmed();

    IntStream.range(0, 200).forEach(i -> engine.broker.admin().deleteGroup("firmware", "g" + i));
    engine.broker.admin().delete("firmware");
    assertThat(engine.broker.budget().usedBytes()).isBetween(0L, 10_000L);
  }
}
