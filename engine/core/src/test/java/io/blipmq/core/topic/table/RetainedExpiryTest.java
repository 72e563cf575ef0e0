package io.blipmq.core.topic.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class RetainedExpiryTest {
  private final MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(log);

  private void retain(String topic, int ttlSeconds) {
    long now = engine.services().millis();
    engine
        .publish(
            topic,
            Message.builder("v")
                .retained()
                .createdMillis(now)
                .ttlMillis(ttlSeconds * 1_000L)
                .build())
        .confirmed();
  }

  private Set<String> retainedAfter(int seconds) {
    for (int i = 0; i < seconds; i++) {
      engine.advance(Duration.ofSeconds(1));
    }
    return engine.broker.table(Tables.RETAINED).entries().keySet();
  }

  @Test
  void anExpiredValueGoesForGoodAndFreesItsTopic() {
    retain("lasting", 0);
    retainedAfter(20);
    retain("brief", 5);
    retain("renewed", 5);
    retain("renewed", 500);

    assertThat(retainedAfter(4)).contains("brief");
    assertThat(retainedAfter(2)).containsExactly("lasting", "renewed");
    retainedAfter(70);
    assertThat(engine.broker.hasTopic("brief")).isFalse();
    engine = engine.restart();
    assertThat(retainedAfter(0)).containsExactly("lasting", "renewed");
  }

  @Test
  void storedValuesExpireBehindManyLastingOnes() {
    for (int i = 0; i < 5_000; i++) {
      engine.broker.table(Tables.RETAINED).put("a" + i, Message.of("v"), Table.NOBODY);
    }
    retain("z", 10);
    engine = Engine.on(engine.config, log.crash(0), engine.time);

    assertThat(retainedAfter(15)).hasSize(5_000).doesNotContain("z");
  }

  @Test
  void onlyTheLatestExpiredValuesCanStillBeCleared() {
    for (int i = 1_000; i <= 2_024; i++) {
      retain("t" + i, 1);
    }
    assertThat(retainedAfter(10)).isEmpty();

    assertThat(engine.broker.admin().clients().clearRetained("t1000")).isFalse();
    assertThat(engine.broker.admin().clients().clearRetained("t1001")).isTrue();
  }

  @Test
  void aJumpOfTheClockRemovesNothing() {
    retain("t", 60);
    engine.time.jumpWall(Duration.ofDays(1));

    assertThat(retainedAfter(20)).containsExactly("t");
  }

  @Test
  void aReusedMessageAgesFromEachReceipt() {
    Message beat = Message.builder("v").retained().createdMillis(1).ttlMillis(10_000).build();
    for (int i = 0; i < 3; i++) {
      engine.publish("t", beat).confirmed();
      assertThat(retainedAfter(9)).containsExactly("t");
    }
    assertThat(engine.broker.table(Tables.RETAINED).get("t").createdMillis()).isOne();
    assertThat(retainedAfter(2)).isEmpty();

    engine.publish("t", beat).confirmed();
    engine = Engine.on(engine.config, log.crash(0), engine.time);
    assertThat(retainedAfter(8)).containsExactly("t");
    assertThat(retainedAfter(3)).isEmpty();
  }
}
