package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** When memory gives way, no more messages are lost than necessary. */
final class SparedMessagesTest {
  private static final int LIMIT = 4 << 20;
  private static final BrokerConfig CONFIG = BrokerConfig.defaults(LIMIT);

  private Engine engine = Engine.on(CONFIG, new MemoryLog());

  private void publish(String topic, int count, QoS qos) {
    for (int i = 0; i < count; i++) {
      engine.publish(topic, Message.builder(new byte[10_000]).qos(qos).build()).confirmed();
    }
  }

  private void passSeconds(int count) {
    for (int i = 0; i < count; i++) {
      engine.advance(Duration.ofSeconds(1));
    }
  }

  /** Uses up the free memory, and waits until readers that do not read count as late. */
  private void fillMemory() {
    engine.broker.budget().take(LIMIT - engine.broker.budget().usedBytes());
    passSeconds(3);
  }

  @Test
  void aSecondSlowReaderLosesNothingIfTheSlowestHasFreedEnough() {
    Reader slowest = engine.setReader("", "camera");
    Reader slow = engine.setReader("", "sensor");
    publish("camera", 10, QoS.AT_MOST_ONCE);
    publish("sensor", 8, QoS.AT_MOST_ONCE);
    fillMemory();

    assertThat(engine.services().takeMemory(50_000)).isTrue();
    assertThat(slowest.poll()).isEmpty();
    assertThat(slow.poll()).hasSize(8);
  }

  @Test
  void anOfflineSessionKeepsItsUnreadQos0MessagesBelowTheLimit() {
    Reader session = engine.setReader("viewer", "t");
    publish("t", 20, QoS.AT_LEAST_ONCE);
    assertThat(session.poll()).hasSize(20);
    session.close();
    publish("t", 5, QoS.AT_MOST_ONCE);
    engine.broker.budget().take(LIMIT / 8 * 7);
    passSeconds(5);
    engine.broker.budget().release(LIMIT / 8 * 7);

    Reader returned = engine.setReader("viewer");
    assertThat(returned.poll().size() + returned.poll().size()).isEqualTo(25);
    assertThat(engine.broker.stats().drops().memory()).isZero();
  }

  @Test
  void withoutAJournalATopicKeepsWhatItsRetentionAsksFor() {
    engine = Engine.inMemory(CONFIG);
    var options = TopicOptions.defaults().withRetention(Retention.ofMessages(100));
    engine.broker.admin().create("t", options);
    publish("t", 50, QoS.AT_LEAST_ONCE);
    fillMemory();

    assertThat(engine.services().takeMemory(50_000)).isFalse();
    assertThat(engine.broker.topic("t").partitions().getFirst().firstKept()).isZero();
  }

  @Test
  void anIdleGroupDropsItsExpiredMessagesBeforeMemoryIsShort() {
    engine.reader("t/#", SubscribeOptions.group("absent")).close();
    Message.Builder brief = Message.builder("m").ttlMillis(5_000);
    engine.publish("t/a", brief.createdMillis(engine.services().millis()).build()).confirmed();
    passSeconds(8);

    assertThat(engine.broker.stats().expired()).isOne();
    assertThat(engine.broker.lag()).isZero();
  }
}
