package io.blipmq.journal;

import io.blipmq.core.port.LogStats;
import io.blipmq.journal.segment.LogSegments;
import java.util.concurrent.atomic.AtomicLong;

/** A journal's counters: written by its threads, read by any. */
final class JournalCounters {
  private final AtomicLong appends = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong writes = new AtomicLong();
  private final AtomicLong compactions = new AtomicLong();
  private final AtomicLong copiedBytes = new AtomicLong();
  private final AtomicLong freedBytes = new AtomicLong();
  private final SyncHistogram syncs = new SyncHistogram();

  /** Counts confirmed records. Writer only. */
  void appended(long records, long recordBytes) {
    appends.setRelease(appends.getPlain() + records);
    bytes.setRelease(bytes.getPlain() + recordBytes);
  }

  /** Counts a write call. Writer only. */
  void wrote() {
    writes.setRelease(writes.getPlain() + 1);
  }

  /** Counts bytes that a compaction has written, whether or not it completes. */
  void copied(long copied) {
    copiedBytes.addAndGet(copied);
  }

  void compacted(long freed) {
    compactions.incrementAndGet();
    freedBytes.addAndGet(freed);
  }

  void synced(long nanos) {
    syncs.add(nanos);
  }

  SyncLatency syncLatency() {
    return syncs.snapshot();
  }

  LogStats stats(LogSegments log, SpaceLimit space) {
    return new LogStats(
        appends.get(),
        bytes.get(),
        writes.get(),
        syncs.snapshot().maxNanos(),
        log.storedBytes(),
        space.maxBytes(),
        space.historyBytes(),
        space.unneededBytes(),
        space.sinceCheckpointBytes(),
        space.checkpointDue(),
        new LogStats.Compactions(compactions.get(), copiedBytes.get(), freedBytes.get()));
  }
}
