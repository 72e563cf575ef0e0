package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A group settles single messages wherever they are. */
class DiscardTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void settlesWhatIsInFlightWaitingOrUnread(boolean journaled) {
    Engine engine = journaled ? Engine.on(new MemoryLog()) : Engine.inMemory();
    Engine.Reader reader = engine.reader("t", GROUP);
    List.of("flying", "waiting", "kept").forEach(text -> engine.publish("t", text));
    int cursor = reader.poll().getFirst().cursor();
    reader.consumer.settle(cursor, 1, 2, Disposition.retry(1_000, ""));
    List.of("first", "unread", "last").forEach(text -> engine.publish("t", text));
    var group = reader.consumer.subscription();
    Partition partition = group.positions().partitions().getFirst();

    assertThat(group.positions().discard(partition, 0, 2)).isEqualTo(2);
    assertThat(group.positions().discard(partition, 4, 5)).isOne();
    assertThat(
            group.positions().discard(partition, 0, 2) + group.positions().discard(partition, 4, 5))
        .isZero();

    assertThat(reader.consumer.unsettled()).isZero();
    engine.advance(Duration.ofSeconds(2));
    assertThat(reader.texts()).containsExactly("kept", "first", "last");
  }
}
