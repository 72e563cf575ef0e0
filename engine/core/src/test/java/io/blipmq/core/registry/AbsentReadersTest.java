package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.AuditEvent;
import io.blipmq.core.admin.Caller;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An absent reader keeps its QoS 0 messages, unless only their loss lets a topic in. */
final class AbsentReadersTest {
  private static final int COMMANDS = 50;

  private final Engine engine = Engine.on(BrokerConfig.defaults(1 << 20), new MemoryLog());

  @BeforeEach
  void queueCommandsForAnOfflineDevice() {
    engine.setReader("device", "commands/#").close();
    for (int i = 0; i < COMMANDS; i++) {
      engine.publish("commands/" + i, Engine.qos0("on")).confirmed();
    }
  }

  @Test
  void aStalledPassiveReaderGivesWayFirst() {
    for (int i = 0; i < 250; i++) {
      engine.broker.admin().create("declared/" + i, TopicOptions.defaults());
    }
    var visitor = new Visitor();
    engine.broker.access(visitor).subscribe("chat/#", SubscribeOptions.unnamed(), () -> {});

    for (int i = 0; i < 500; i++) {
      engine.publish("chat/" + i, Engine.qos0("hello")).confirmed();
      engine.advance(Duration.ofMillis(1));
    }

    assertThat(visitor.evictions).isOne();
    assertThat(engine.broker.lag("", "device")).isEqualTo(COMMANDS);
  }

  @Test
  void nothingIsDroppedForATopicThatCannotFit() {
    TopicOptions huge = TopicOptions.defaults().withPartitions(TopicOptions.MAX_PARTITIONS);

    assertThatThrownBy(() -> engine.broker.admin().create("huge", huge))
        .isInstanceOf(BlipException.QueueFull.class);

    assertThat(engine.broker.lag("", "device")).isEqualTo(COMMANDS);
  }

  private static final class Visitor implements Caller {
    int evictions;

    @Override
    public boolean isPassive() {
      return true;
    }

    @Override
    public void evicted(BlipException reason) {
      evictions++;
    }

    @Override
    public void checkManage() {}

    @Override
    public void checkWatch() {}

    @Override
    public void checkSubscribe(String pattern) {}

    @Override
    public void checkPublish(String topic) {}

    @Override
    public boolean mayManage() {
      return false;
    }

    @Override
    public boolean mayWatch() {
      return false;
    }

    @Override
    public boolean mayRead(String topic) {
      return true;
    }

    @Override
    public boolean seesPayloads() {
      return true;
    }

    @Override
    public void audit(AuditEvent event, BlipException failure) {}
  }
}
