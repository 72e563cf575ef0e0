package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The engine's regular round. */
class MaintenanceTest {
  @Test
  @Tag("expects:maintenance_failed")
  void aStepThatThrowsStopsNeitherLaterStepsNorLaterRounds() {
    MemoryLog log = new MemoryLog();
    Engine engine = Engine.on(log);
    engine.publish("t", "x");
    log.failReclaimWith(new IllegalStateException("a bug"));
    engine.advance(Duration.ofSeconds(2));

    log.checkpointDue(true);
    for (int i = 0; i < 10; i++) {
      engine.advance(Duration.ofSeconds(1));
    }

    assertThat(log.records()).hasAtLeastOneElementOfType(LogRecord.CheckpointEnd.class);
  }
}
