package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.MemoryFixture;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Where a read looks, and what it keeps for others. */
final class LogReadsTest extends MemoryFixture {
  private final LogReads reads = engine.services().reads();

  private Partition onDiskWithTwoReaders() {
    publish("t", 10, 200, QOS1);
    partition("t").maintain(MemoryPressure.OUT);
    reader("t");
    reader("t");
    return partition("t");
  }

  private LogPage read(Partition partition, boolean shared) {
    return reads.read(new PageRequest(partition, 0, 10, 0, 16 << 10, shared)).resultNow();
  }

  @Test
  void aMessageInMemoryNeedsNoRead() {
    publish("t", 10, 200, QOS1);
    assertThat(reads.message(partition("t"), 3).resultNow()).isPresent();
    assertThat(reads.message(partition("t"), 10).resultNow()).isEmpty();
    assertThat(log.reads()).isZero();
  }

  @Test
  void aMessageComesFromTheLogOrFromAPageThatACursorHasRead() {
    Partition partition = onDiskWithTwoReaders();
    assertThat(reads.message(partition, 3).resultNow()).isPresent();
    assertThat(log.reads()).isOne();
    LogPage page = read(partition, true);
    assertThat(reads.message(partition, 4).resultNow()).containsSame(page.message(4));
    assertThat(log.reads()).isEqualTo(2);
  }

  @Test
  void aPurgedMessageIsNotFoundAlthoughTheLogHasIt() {
    Partition partition = onDiskWithTwoReaders();
    engine.broker.admin().purge("t");
    assertThat(reads.message(partition, 3).resultNow()).isEmpty();
  }

  @Test
  void aScatteredReadTakesNoRoomFromTheSharedPages() {
    assertThat(read(onDiskWithTwoReaders(), false).size()).isEqualTo(10);
    assertThat(reads.shared().usedBytes()).isZero();
  }

  @Test
  @Tag("expects:journal_listener_failed")
  void aContinuationThatThrowsIsReported() {
    long failures = Supervisor.taskFailures();
    reads.whenDone(
        CompletableFuture.completedFuture("page"),
        page -> {
          throw new IllegalStateException("a bug");
        },
        reason -> {});
    assertThat(Supervisor.taskFailures()).isEqualTo(failures + 1);
  }
}
