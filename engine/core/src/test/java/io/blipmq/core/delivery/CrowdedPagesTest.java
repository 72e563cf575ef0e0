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
import org.junit.jupiter.api.Test;

/** Many groups that are behind on different large messages. */
final class CrowdedPagesTest {
  private static final int LIMIT = 16 << 20;
  private static final int GROUPS = 100;

  @Test
  void theirPagesStayWithinTheLimitAndStalledOnesDoNotStarveTheOthers() {
    Engine engine = Engine.on(BrokerConfig.defaults(LIMIT), new MemoryLog());
    byte[] large = new byte[500_000];
    for (int i = 0; i < GROUPS; i++) {
      engine.reader("t" + i, SubscribeOptions.group("g")).close();
      engine.publish("t" + i, Message.of(large)).confirmed();
      engine.advance(Duration.ofSeconds(1));
    }
    List<Engine.Reader> readers = new ArrayList<>();
    for (int i = 0; i < GROUPS; i++) {
      readers.add(engine.reader("t" + i, SubscribeOptions.group("g")));
      readers.getLast().consumer.poll((_, _, _, _, _) -> false, 1);
    }
    assertThat(engine.services().pages().usedBytes()).isBetween(LIMIT / 8L, LIMIT / 4L + 600_000);
    // Only every tenth reads; the others hold whatever they were given.
    int received = 0;
    for (int step = 0; step < 2_000 && received < GROUPS / 10; step++) {
      for (int i = 9; i < GROUPS; i += 10) {
        List<Engine.Got> got = readers.get(i).poll();
        readers.get(i).ackAll(got);
        received += got.size();
      }
      engine.advance(Duration.ofMillis(50));
      assertThat(engine.services().pages().usedBytes()).isLessThan(LIMIT / 4L + 600_000);
    }
    assertThat(received).isEqualTo(GROUPS / 10);
    for (int step = 0; step < 2_000 && engine.broker.lag() > 0; step++) {
      readers.forEach(reader -> reader.ackAll(reader.poll()));
      engine.advance(Duration.ofMillis(50));
    }
    assertThat(engine.broker.lag()).isZero();
  }
}
