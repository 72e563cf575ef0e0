package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LevelMark;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ClusterLevelTest {
  private final MemoryLog log = new MemoryLog();

  @Test
  void aSingleBrokerHasTheLevelAndStoresNothing() {
    Engine engine = Engine.on(log);

    require(engine);
    assertThat(engine.broker.table(LevelMark.TABLE).entries()).isEmpty();
  }

  @Test
  void aClusterReachesTheLevelWithItsLastMemberAndKeepsItWhileOneIsSilent() {
    log.replicated().hasOldMember(true);
    Engine engine = Engine.on(log);
    engine.publish("t", Engine.qos0("starts the maintenance"));
    engine.advance(Duration.ofSeconds(2));
    assertThatThrownBy(() -> require(engine))
        .isInstanceOf(BlipException.Conflict.class)
        .hasMessageContaining("2.0.0, and would ignore a ban");

    log.hasOldMember(false);
    engine.advance(Duration.ofSeconds(2));

    MemoryLog next = log.crash(0).replicated();
    next.hasOldMember(true);
    require(Engine.on(next));
  }

  private static void require(Engine engine) {
    engine.broker.admin().clients().requireClusterLevel("a ban");
  }
}
