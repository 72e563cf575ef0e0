package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog.AppendListener;
import io.blipmq.journal.SimulationTime;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks which records share an entry, with commits that take four milliseconds. */
final class SharedEntriesTest {
  private static final LogRecord PUBLISH =
      new LogRecord.Publish(1, 0, 0, 0, 0, List.of(Message.of("job")));
  private static final LogRecord LEASE = new LogRecord.TablePut("leases", "0", Message.of("held"));

  private static final AppendListener IGNORED =
      new AppendListener() {
        @Override
        public void appended(Durability durability) {}

        @Override
        public void failed(BlipException reason) {}
      };

  private final SimulationTime time = new SimulationTime(new Random(1));
  private final Fibers fibers = new Fibers(new Random(1), time);
  private final Fibers.NodeProcess process = fibers.new NodeProcess();
  private final Proposals proposals = new Proposals(process);

  @BeforeEach
  void publishSteadily() {
    Object acceptsAll =
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Replicator.class}, (_, _, _) -> true);
    proposals.begin(1, (Replicator) acceptsAll, () -> {});
    for (int i = 0; i < 20; i++) {
      pass(1);
      append(PUBLISH);
      assertThat(commit()).containsExactly(PUBLISH);
    }
  }

  @AfterEach
  void endThreads() {
    process.kill();
  }

  private void append(LogRecord record) {
    proposals.append(record, IGNORED);
    pass(0);
  }

  private void pass(int millis) {
    time.advance(Duration.ofMillis(millis));
    while (fibers.step()) {
      // The proposing thread runs until it waits.
    }
  }

  private List<LogRecord> commit() {
    Proposals.Proposed proposed = proposals.first().orElseThrow();
    pass(4);
    proposals.done(proposed);
    pass(0);
    return proposed.batch().records();
  }

  @Test
  void aLeaseJoinsTheNextPublishOfASteadyProducer() {
    append(LEASE);
    pass(1);
    append(PUBLISH);
    assertThat(commit()).containsExactly(LEASE, PUBLISH);
  }

  @Test
  void aLeaseGoesAloneTwoCommitTimesAfterTheLastPublish() {
    append(LEASE);
    pass(3);
    assertThat(proposals.first()).isEmpty();
    pass(1);
    assertThat(commit()).containsExactly(LEASE);
  }

  @Test
  void theLeaseOfAJobThatFollowsAPauseDoesNotWait() {
    pass(10);
    append(PUBLISH);
    commit();
    append(LEASE);
    assertThat(commit()).containsExactly(LEASE);
  }

  @Test
  void manyRecordsDoNotWait() {
    for (int i = 0; i < 32; i++) {
      append(LEASE);
    }
    assertThat(commit()).hasSize(32);
  }
}
