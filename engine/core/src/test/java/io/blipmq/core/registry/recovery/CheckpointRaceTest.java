package io.blipmq.core.registry.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** A checkpoint beside another thread that changes the broker. */
class CheckpointRaceTest {
  @Test
  void aCheckpointHasATopicThatIsBeingCreatedWhileItBegins() throws InterruptedException {
    MemoryLog log = new MemoryLog();
    Engine engine = Engine.on(log);
    engine.publish("earlier", "m");
    Thread checkpointing = Thread.currentThread();
    Semaphore recorded = new Semaphore(0);
    AtomicBoolean ended = new AtomicBoolean();
    Thread creating = Thread.ofPlatform().unstarted(() -> engine.broker.topic("t"));
    log.aroundAppend((record, append) -> {
      if (record instanceof LogRecord.CheckpointBegin) {
        creating.start();
        while (!recorded.tryAcquire()) {
          Thread.onSpinWait();
        }
      }
      append.run();
      if (Thread.currentThread().equals(creating)) {
        recorded.release();
        while (!ended.get() && checkpointing.getState() != Thread.State.WAITING) {
          Thread.onSpinWait();
        }
      }
    });

    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }
    ended.set(true);
    creating.join();
    engine.publish("t", "m").confirmed();
    Engine restarted = Engine.on(log.crashAfterCheckpoint());

    assertThat(restarted.reader("t", SubscribeOptions.group("g")).texts()).containsExactly("m");
  }
}
