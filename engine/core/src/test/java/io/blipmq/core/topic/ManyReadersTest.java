package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.Engine;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A start places every stored session, so placing one must not depend on the others. */
final class ManyReadersTest {
  private static final int READERS = 1_000;

  private int visits;

  @Test
  void placingReadersInTheLogTakesLinearWork() {
    Engine engine = Engine.journaled();
    engine.publish("fleet", "new firmware").confirmed();
    engine.checkpoint().begin(true);
    for (int i = 0; i < 12; i++) {
      engine.advance(Duration.ofMillis(200));
    }
    engine = Engine.on(engine.config, engine.log.crashAfterCheckpoint(), engine.time);
    Partition partition = engine.topics().require("fleet").partitions().getFirst();

    for (int i = 0; i < READERS; i++) {
      assertThat(partition.resume(0).chunk()).as("it is only in the log").isNull();
      partition.follow(new CountedReader(), false);
    }

    assertThat(visits).isLessThanOrEqualTo(4 * READERS);
  }

  /** Stands at the start of the log, and counts how often it is asked where it is. */
  private final class CountedReader extends PartitionReader {
    @Override
    protected @Nullable Chunk chunk() {
      visits++;
      return null;
    }

    @Override
    protected long position() {
      visits++;
      return 0;
    }

    @Override
    protected void wake() {}

    @Override
    protected void purged() {}

    @Override
    protected void topicDeleted() {}

    @Override
    protected void enforce(MemoryPressure pressure) {}

    @Override
    protected long start() {
      return 0;
    }

    @Override
    protected long readTo() {
      return 0;
    }

    @Override
    protected boolean needs(long first, long last) {
      return true;
    }

    @Override
    protected long publisherLimit() {
      return Long.MAX_VALUE;
    }

    @Override
    protected boolean publishersWait() {
      return false;
    }
  }
}
