package io.blipmq.core.topic.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import org.junit.jupiter.api.Test;

/** Retained messages on a small machine, and a journal that was written with more memory. */
class SmallMemoryTest {
  private static final BrokerConfig SMALL = BrokerConfig.defaults(1 << 20);
  private static final Message PICTURE = Message.of(new byte[10_000]);

  private static int retainUntilFull(Engine engine) {
    for (int count = 0; ; count++) {
      try {
        engine.broker.table(Tables.RETAINED).put("pictures/" + count, PICTURE, Table.NOBODY);
        engine.settle();
      } catch (BlipException.QueueFull e) {
        return count;
      }
    }
  }

  private static int createUntilFull(Engine engine) {
    for (int count = 0; ; count++) {
      try {
        engine.broker.admin().create("t" + count, TopicOptions.defaults());
      } catch (BlipException.QueueFull e) {
        return count;
      }
    }
  }

  @Test
  void onlyRetainedMessagesGetMoreThanHalfOfADefaultLimit() {
    assertThat(retainUntilFull(Engine.inMemory(SMALL))).isEqualTo(50);
    Engine roomy = Engine.inMemory(SMALL.withRoomForRetained());
    roomy.broker.admin().create("t", TopicOptions.defaults());
    assertThat(retainUntilFull(roomy)).isEqualTo(88);
    roomy.publish("t", PICTURE).confirmed();
    assertThat(createUntilFull(Engine.inMemory(SMALL.withRoomForRetained())))
        .isEqualTo(createUntilFull(Engine.inMemory(SMALL)));
    assertThat(BrokerConfig.defaults(512 << 20).withRoomForRetained().retainedAllowanceBytes())
        .isZero();
  }

  @Test
  void stateAboveTheWholeLimitCanBeReadAndDeletedButDoesNotGrow() {
    MemoryLog log = new MemoryLog();
    Engine large = Engine.on(BrokerConfig.defaults(3 << 20), log);
    large.broker.admin().create("t", TopicOptions.defaults());
    large.publish("t", "stored");
    int pictures = retainUntilFull(large);

    Engine small = Engine.on(SMALL, log.crash(0));
    Table retained = small.broker.table(Tables.RETAINED);
    assertThat(retained.entries()).hasSize(pictures);
    assertThat(small.broker.budget().state().usedBytes()).isGreaterThan(SMALL.memoryLimitBytes());
    small.broker.table("sessions").put("viewer", Message.of(new byte[500]), Table.NOBODY);
    Engine.Reader viewer = small.setReader("viewer", "#");
    Engine.Reader group = small.reader("t", SubscribeOptions.group("g"));
    small.publish("t", "new").confirmed();
    assertThat(viewer.texts()).containsExactly("new");
    assertThat(group.texts()).containsExactly("stored", "new");
    assertThatThrownBy(() -> retained.put("another", PICTURE, Table.NOBODY))
        .isInstanceOf(BlipException.QueueFull.class);
    assertThat(createUntilFull(small)).isZero();

    retained.entries().keySet().forEach(topic -> retained.remove(topic, Table.NOBODY));
    assertThat(retainUntilFull(small)).isEqualTo(49);
  }
}
