package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog.AppendListener;
import io.blipmq.core.port.MessageLog.Reader;
import io.blipmq.journal.Journal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Writes committed entries to this node's journal. The thread that opens the engine calls {@link
 * #replay}; then the applying thread calls {@link #store}.
 */
final class LocalStore {
  private static final Logger LOG = Logger.of(LocalStore.class);
  private static final long RETRY_NANOS = 100_000_000;
  private static final long SYNC_BYTES = 64 << 20;
  private static final long SYNC_NANOS = 60_000_000_000L;

  private final Journal journal;
  private final NodeThreads threads;
  private final Monitor monitor;
  private final JournalPosition position = new JournalPosition();

  /** The bytes stored since the last sync request, and its time. Applying thread only. */
  private long unsyncedBytes;

  private long syncedNanos;
  private LogPosition waiting = LogPosition.NONE;
  private volatile LogPosition synced = LogPosition.NONE;

  /** Guarded by the monitor. */
  private boolean closed;

  LocalStore(Journal journal, NodeThreads threads) {
    this.journal = journal;
    this.threads = threads;
    monitor = threads.monitor();
    syncedNanos = threads.nanos();
  }

  Journal journal() {
    return journal;
  }

  /** Replays the journal, including {@link Reader#lost}, although more records may follow. */
  LogPosition replay(Reader reader, Consumer<LogRecord> progress) {
    journal.replay(
        new Reader() {
          @Override
          public void read(LogRecord record, long bytes) {
            position.see(record);
            reader.read(record, bytes);
            progress.accept(record);
          }

          @Override
          public void lost(int topic, int partition, long from, long to) {
            // Another node may have these messages, so only keep their offsets from being reused.
            reader.lost(topic, partition, isDamaged() ? to : from, to);
          }
        });

    return position.whole();
  }

  /** Returns whether damage has been found in the journal, now or in an earlier run. */
  boolean isDamaged() {
    return !journal.damages().isEmpty();
  }

  JournalPosition position() {
    return position;
  }

  /**
   * Ends the records that a single broker has written, as {@link Admission} describes.
   *
   * @throws BlipException if the journal refuses
   */
  void seal() {
    if (position.endsUnannounced()) {
      announceSynced(position.last(), 0)
          .ifPresent(refusal -> {
            throw refusal;
          });
    }
  }

  /**
   * Stores an entry, and retries for as long as the journal is full.
   *
   * @param bytes the size of the records in the entry
   * @param listener run by the journal's thread for each stored record
   * @return how many of its records were new; empty if the journal is closed or must be reopened,
   *     in which case some may be stored
   */
  Optional<Integer> store(LogPosition at, List<LogRecord> records, int bytes, Runnable listener) {
    int missing = position.missing(at, records.size());
    int left = missing;
    while (left > 0) {
      Optional<BlipException> refusal =
          storeSome(at, records.subList(records.size() - left, records.size()), listener);
      left = position.missing(at, records.size());
      if (refusal.isPresent() && !mayTryAgain(at, refusal.get())) {
        return Optional.empty();
      }
    }
    // A copied journal can be ahead of the entries, and its position must not go back.
    if (at.equals(position.whole())) {
      syncIfDue(at, bytes);
    }
    return Optional.of(missing);
  }

  /**
   * Stores the rest of an entry, up to the next end of a checkpoint; returns the first refusal.
   *
   * <p>A checkpoint ends only once the earlier records are synced. Otherwise it could survive a
   * power cut without them, and the journal's position would claim entries that it lacks.
   */
  private Optional<BlipException> storeSome(
      LogPosition at, List<LogRecord> rest, Runnable listener) {
    if (rest.getFirst() instanceof LogRecord.CheckpointEnd) {
      Optional<BlipException> refusal = announceSynced(at, rest.size());
      if (refusal.isPresent()) {
        return refusal;
      }
    }
    int count = 1;
    while (count < rest.size() && !(rest.get(count) instanceof LogRecord.CheckpointEnd)) {
      count++;
    }
    List<LogRecord> wanted = withPositions(at, rest.subList(0, count), rest.size());
    var answers = new Answers(wanted, listener);
    journal.appendAgreed(wanted, answers);
    return answers.await();
  }

  /** Announces an entry's last records, and waits for the sync; returns the refusal, if any. */
  private Optional<BlipException> announceSynced(LogPosition at, int count) {
    var announcement = new LogRecord.Applied(at.term(), at.index(), count);
    var answers = new Answers(List.of(announcement), () -> {});
    journal.append(announcement, Durability.SYNCED, answers);
    return answers.await();
  }

  /** Syncs the journal periodically, so that the Raft log can be purged up to that entry. */
  private void syncIfDue(LogPosition at, int bytes) {
    long now = threads.nanos();
    unsyncedBytes += bytes;
    if (unsyncedBytes < SYNC_BYTES && now - syncedNanos < SYNC_NANOS) {
      return;
    }
    unsyncedBytes = 0;
    syncedNanos = now;
    journal.append(
        new LogRecord.Applied(at.term(), at.index(), 0),
        Durability.SYNCED,
        new AppendListener() {
          @Override
          public void appended(Durability durability) {
            synced = at;
          }

          @Override
          public void failed(BlipException reason) {
            // The next append reports the failure.
          }
        });
  }

  boolean isEmpty() {
    return position.isEmpty();
  }

  LogPosition synced() {
    return synced;
  }

  /**
   * Adds an {@link LogRecord.Applied} before the records, and after each checkpoint's beginning.
   */
  private static List<LogRecord> withPositions(
      LogPosition at, List<LogRecord> records, int missing) {
    List<LogRecord> all = new ArrayList<>(records.size() + 2);
    int left = missing;
    all.add(new LogRecord.Applied(at.term(), at.index(), left));
    for (LogRecord record : records) {
      all.add(record);
      left--;
      if (record instanceof LogRecord.CheckpointBegin) {
        all.add(new LogRecord.Applied(at.term(), at.index(), left));
      }
    }
    return all;
  }

  /** Pauses before a retry. Returns false if retrying cannot help. */
  private boolean mayTryAgain(LogPosition at, BlipException refusal) {
    if (!(refusal instanceof BlipException.StorageFull)) {
      return false;
    }
    if (!at.equals(waiting)) {
      waiting = at;
      LOG.warn(
          "event=cluster_entry_waits index={} reason=\"{}\"", at.index(), refusal.getMessage());
    }
    return !monitor.until(() -> closed, RETRY_NANOS);
  }

  void close() {
    monitor.change(() -> closed = true);
    journal.close();
  }

  /** Collects the journal's answers for one group of records. */
  private final class Answers implements AppendListener {
    private final List<LogRecord> records;
    private final Runnable listener;
    private int answered;

    /** The first refusal, if there was one. */
    private Optional<BlipException> refusal = Optional.empty();

    /** Guarded by the monitor. */
    private boolean complete;

    Answers(List<LogRecord> records, Runnable listener) {
      this.records = records;
      this.listener = listener;
    }

    @Override
    public void appended(Durability durability) {
      LogRecord record = records.get(answered);
      position.see(record);
      if (!(record instanceof LogRecord.Applied)) {
        listener.run();
      }
      answer();
    }

    @Override
    public void failed(BlipException reason) {
      if (refusal.isEmpty()) {
        refusal = Optional.of(reason);
      }
      answer();
    }

    /** Waits for all answers; returns the first refusal. */
    Optional<BlipException> await() {
      monitor.until(() -> complete);
      return refusal;
    }

    private void answer() {
      answered++;
      if (answered == records.size()) {
        monitor.change(() -> complete = true);
      }
    }
  }
}
