package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogSnapshot;
import io.blipmq.core.port.LogSnapshot.StoredFile;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies of a journal that goes on, gives back segments, and runs short of space. */
final class SnapshotTest {
  private static final String TEXT = "x".repeat(1_000);

  /** Nobody needs any message. */
  private static final LogNeeds NOTHING =
      new LogNeeds() {
        @Override
        public Need need(int topic, int partition, long first, long last) {
          return Need.NONE;
        }

        @Override
        public void evict(int topic, int partition, long last) {}

        @Override
        public String heaviest(List<Pin> pins) {
          return "";
        }

        @Override
        public void pinned(List<Pin> now) {}
      };

  private final MemoryDisk disk = new MemoryDisk();
  private final Answers answers = new Answers();
  private long nanos;
  private final JournalConfig config =
      LogOnDisk.config("none")
          .withRecovery(RecoveryPolicy.STRICT)
          .withMaxBytes(100_000)
          .withNanos(() -> nanos);
  private final Journal journal = Journal.openStepped(config, disk);
  private int published;
  private long checkpoint;

  SnapshotTest() {
    journal.replay((_, _) -> {});
  }

  @AfterEach
  void close() {
    journal.close();
  }

  private void publish(int count) {
    for (int i = 0; i < count; i++) {
      Message message = Message.of(published + TEXT);
      append(new LogRecord.Publish(1, 0, published++, 0, 0, List.of(message)));
    }
  }

  private void append(LogRecord record) {
    append(record, Durability.MEMORY);
  }

  private void append(LogRecord record, Durability atLeast) {
    journal.append(record, atLeast, answers.listener(0));
    while (journal.stepWriter()) {}
    assertThat(answers.all().getLast().stored()).isTrue();
  }

  /** Two checkpoints, behind which a start needs nothing older, and a look for space. */
  private void reclaim() {
    for (int i = 0; i < 2; i++) {
      append(new LogRecord.CheckpointBegin(++checkpoint, 2, 0, 0));
      append(new LogRecord.CheckpointEnd(checkpoint), Durability.SYNCED);
    }
    look();
  }

  private void look() {
    journal.reclaim(NOTHING);
    while (journal.stepReading()) {}
  }

  private boolean has(long segment) throws Exception {
    return disk.names().contains(SegmentDescriptor.name(segment));
  }

  private static byte[] content(LogSnapshot snapshot, StoredFile file) {
    ByteBuffer content = ByteBuffer.allocate((int) file.bytes());
    snapshot.read(file, 0, content);
    assertThat(content.hasRemaining()).isFalse();
    return content.array();
  }

  private static MemoryDisk copy(LogSnapshot snapshot) {
    var copy = new MemoryDisk();
    snapshot.files().forEach(file -> copy.put(file.name(), content(snapshot, file)));
    return copy;
  }

  /** Which messages a strict start reads. */
  private static List<Integer> start(JournalConfig config, MemoryDisk copy) {
    return LogOnDisk.read(config, copy).stream()
        .filter(text -> text.endsWith(TEXT))
        .map(text -> Integer.valueOf(text.substring(0, text.length() - TEXT.length())))
        .toList();
  }

  @Test
  void hasWhatWasConfirmedUntilItIsClosed() throws Exception {
    publish(9);
    LogSnapshot snapshot = journal.snapshot();
    publish(9);
    reclaim();
    assertThat(has(1)).isTrue();
    assertThat(start(config, copy(snapshot))).containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 8);

    snapshot.close();
    look();
    assertThat(has(1)).isFalse();
    assertThatThrownBy(() -> copy(snapshot)).isInstanceOf(BlipException.Closed.class);
  }

  /** What was given back while its checkpoint still lists it must not be taken for lost. */
  @Test
  void knowsWhatWasReclaimedBefore() throws Exception {
    publish(9);
    reclaim();
    assertThat(has(1)).isFalse();
    publish(3);
    assertThat(start(config, copy(journal.snapshot()))).containsExactly(9, 10, 11);
  }

  @Test
  void endsWhenNobodyReadsIt() throws Exception {
    publish(9);
    LogSnapshot left = journal.snapshot();
    LogSnapshot read = journal.snapshot();
    nanos += Duration.ofMinutes(4).toNanos();
    content(read, read.files().getFirst());
    nanos += Duration.ofMinutes(4).toNanos();
    reclaim();
    assertThat(left.isOpen()).isFalse();
    assertThat(read.isOpen()).isTrue();
    assertThat(has(1)).isTrue();
    nanos += Duration.ofMinutes(4).toNanos();
    look();
    assertThat(has(1)).isFalse();
  }

  @Test
  void endsWhenTheJournalNeedsTheSpace() throws Exception {
    publish(60);
    LogSnapshot snapshot = journal.snapshot();
    reclaim();
    assertThat(has(1)).isTrue();
    while (journal.stats().storedBytes() < 92_000) {
      publish(1);
    }
    look();
    assertThat(has(1)).isFalse();
    assertThat(snapshot.isOpen()).isFalse();
    publish(30);
  }

  @Test
  void areOnlyAFew() {
    publish(1);
    LogSnapshot first = journal.snapshot();
    for (int i = 1; i < 4; i++) {
      journal.snapshot();
    }
    assertThatThrownBy(journal::snapshot).isInstanceOf(BlipException.QueueFull.class);
    first.close();
    assertThat(journal.snapshot().isOpen()).isTrue();
  }

  @Test
  void knowsTheDigestOfEachFile() throws Exception {
    publish(9);
    LogSnapshot snapshot = journal.snapshot();
    publish(9);
    LogSnapshot next = journal.snapshot();
    for (LogSnapshot one : List.of(snapshot, next)) {
      for (StoredFile file : one.files()) {
        assertThat(one.sha256(file))
            .isEqualTo(MessageDigest.getInstance("SHA-256").digest(content(one, file)));
      }
    }
  }

  /** Real files, several threads, and segments that come and go. */
  @Test
  void isConsistentUnderLoad(@TempDir Path folder) throws Exception {
    var real =
        new JournalConfig(
            folder,
            config.policy(),
            65_536,
            0,
            10,
            RecoveryPolicy.STRICT,
            1 << 20,
            Duration.ofSeconds(1),
            System::nanoTime,
            CheckPolicy.DEFAULT);
    var confirmed = new AtomicInteger();
    var over = new AtomicBoolean();
    var begun = new CountDownLatch(1);
    try (Journal loaded = Journal.open(real)) {
      loaded.replay((_, _) -> {});
      Thread load = Thread.startVirtualThread(() -> load(loaded, confirmed, begun, over));
      begun.await();
      for (int i = 0; i < 20; i++) {
        int before = confirmed.get();
        try (LogSnapshot snapshot = loaded.snapshot()) {
          loaded.reclaim(NOTHING);
          assertThat(messages(copy(snapshot))).isGreaterThanOrEqualTo(before);
        }
      }
      over.set(true);
      load.join();
    }
  }

  /** How many messages a copy has; none is missing in the middle. */
  private long messages(MemoryDisk copy) {
    long[] next = {0};
    try (Journal journal = Journal.open(config, copy)) {
      journal.replay((record, _) -> {
        if (record instanceof LogRecord.CheckpointBegin begin) {
          next[0] = begin.number() - 1;
        } else if (record instanceof LogRecord.Publish publish) {
          assertThat(publish.firstOffset()).isEqualTo(next[0]++);
        }
      });
    }
    return next[0];
  }

  private static void load(
      Journal journal, AtomicInteger confirmed, CountDownLatch begun, AtomicBoolean over) {
    for (int i = 0; !over.get(); i++) {
      var told = new Answers();
      if (i % 100 == 0) {
        journal.append(
            new LogRecord.CheckpointBegin(i + 1, 2, 0, 0), Durability.MEMORY, told.listener(0));
        journal.append(new LogRecord.CheckpointEnd(i + 1), Durability.SYNCED, told.listener(1));
        told.await(2);
      }
      journal.append(
          new LogRecord.Publish(1, 0, i, 0, 0, List.of(Message.of(i + TEXT))),
          Durability.MEMORY,
          told.listener(2));
      told.await(i % 100 == 0 ? 3 : 1);
      confirmed.set(i + 1);
      begun.countDown();
    }
  }
}
