package io.blipmq.cluster;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.journal.Journal;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.StoredSegment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Has the journal check its records: all of them when the node starts, and those of each segment
 * that another node copies. The journal itself reports the damage. Any thread that may block.
 */
final class JournalProof {
  private static final Logger LOG = Logger.of(JournalProof.class);

  /** A check that takes longer continues while the node runs, so that it prolongs no outage. */
  private static final long PATIENCE_NANOS = 5_000_000_000L;

  private final NodeThreads threads;
  private final Monitor monitor;

  /** The segments before this id are checked. Each copy of a journal has its own instance. */
  private AtomicLong checked = new AtomicLong();

  JournalProof(NodeThreads threads) {
    this.threads = threads;
    monitor = threads.monitor();
  }

  /** Starts over, because the journal has been replaced. The node's thread. */
  void reset() {
    checked = new AtomicLong();
  }

  /** Checks the segments that no earlier call has reached. The node's thread. */
  void checkAll(Journal journal) {
    AtomicLong next = checked;
    if (next.get() == Long.MAX_VALUE) {
      return;
    }
    long patience = next.get() == 0 ? PATIENCE_NANOS : 0;
    var done = new CompletableFuture<Void>();
    threads.start(
        "blipmq-proof",
        () -> {
          try {
            checkFrom(journal, next);
          } finally {
            done.complete(null);
          }
        });
    monitor.untilDone(done, patience);
  }

  private void checkFrom(Journal journal, AtomicLong next) {
    try {
      for (StoredSegment segment : journal.segments()) {
        if (segment.firstRecord() >= next.get()) {
          check(journal, segment.firstRecord());
          next.set(segment.firstRecord() + 1);
        }
      }
      next.set(Long.MAX_VALUE);
    } catch (BlipException e) {
      LOG.debug("the check continues when the journal is opened again", e);
    }
  }

  /**
   * Checks one segment.
   *
   * @throws BlipException.StorageFailed if it cannot be read, or the journal is closed
   */
  void check(Journal journal, long segment) {
    CompletableFuture<?> done = journal.check(segment);
    monitor.untilDone(done, Long.MAX_VALUE);
    if (done.isCompletedExceptionally()) {
      throw new BlipException.StorageFailed(
          "can't check %s: %s"
              .formatted(SegmentDescriptor.name(segment), done.exceptionNow().getMessage()));
    }
  }
}
