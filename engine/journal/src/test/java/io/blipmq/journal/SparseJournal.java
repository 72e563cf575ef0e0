package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.FileDisk;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.recovery.RecoveryPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * A stepped journal of large batches, of which few messages are needed. It also plays the engine.
 */
final class SparseJournal implements LogNeeds {
  static final Path FIXTURE =
      Path.of("src/test/resources/journal-" + SegmentDescriptor.COMPACTED_VERSION);
  static final JournalConfig CONFIG =
      LogOnDisk.config("none").withMaxBytes(65_536).withRecovery(RecoveryPolicy.STRICT);
  static final int BATCH = 60;

  final NavigableSet<Long> needed = new TreeSet<>();
  final Journal journal;

  /** Gets the listener of each {@link #afterStored}. */
  Consumer<Consumer<Boolean>> barrier = listener -> listener.accept(true);

  boolean replicated;

  private long next;
  private long checkpoints;

  SparseJournal(Disk disk) {
    this(CONFIG, disk);
  }

  SparseJournal(JournalConfig config, Disk disk) {
    journal = Journal.openStepped(config, disk);
    try {
      journal.replay((_, _) -> {});
    } catch (RuntimeException e) {
      journal.close();
      throw e;
    }
  }

  /** Writes 300 messages, and compacts them to every tenth. */
  static void writeCompacted(Path folder) throws IOException {
    var sparse = new SparseJournal(FileDisk.open(folder)).fill(5, 10);
    sparse.reclaim();
    sparse.journal.close();
  }

  /** Adds segments of one batch each, and two checkpoints. Every n-th offset is needed. */
  SparseJournal fill(int segments, int every) {
    for (int i = 0; i < segments; i++) {
      List<Message> batch =
          LongStream.range(next, next + BATCH)
              .mapToObj(offset -> Message.of(text(offset)))
              .toList();
      append(new LogRecord.Publish(1, 0, next, 7, next, batch, 0, 1 + next / BATCH));
      LongStream.range(next, next + BATCH)
          .filter(offset -> offset % every == 0)
          .forEach(needed::add);
      next += BATCH;
    }
    checkpoint();
    checkpoint();
    return this;
  }

  void checkpoint() {
    append(new LogRecord.CheckpointBegin(++checkpoints, 1, 0, 0));
    append(new LogRecord.CheckpointEnd(checkpoints));
  }

  private void append(LogRecord record) {
    journal.append(record, Durability.SYNCED, new Answers().listener(0));
    journal.stepWriter();
  }

  static String text(long offset) {
    return offset + "x".repeat(50);
  }

  void reclaim() {
    journal.reclaim(this);
    pump();
  }

  void pump() {
    while (journal.stepReading()) {}
  }

  long compactions() {
    return journal.stats().compactions().count();
  }

  /** Returns the offsets that can be read, having checked their payloads. */
  Set<Long> offsets() {
    SortedMap<Long, String> read = Pages.read(journal, 1, 0, 0, Long.MAX_VALUE, 2_000);
    read.forEach((offset, text) -> assertThat(text).isEqualTo(text(offset)));
    return read.keySet();
  }

  @Override
  public Need need(int topic, int partition, long first, long last) {
    return needed.subSet(first, last + 1).isEmpty() ? Need.NONE : Need.REQUIRED;
  }

  @Override
  public void afterStored(Consumer<Boolean> listener) {
    barrier.accept(listener);
  }

  @Override
  public boolean isReplicated() {
    return replicated;
  }

  @Override
  public void evict(int topic, int partition, long last) {}

  @Override
  public void pinned(List<Pin> pins) {}

  @Override
  public String heaviest(List<Pin> pins) {
    return "";
  }
}
