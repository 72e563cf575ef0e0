package io.blipmq.cluster;

import io.blipmq.journal.SyncHistogram;
import java.util.concurrent.atomic.AtomicLong;

/** The counters of a node. Any thread. */
final class NodeCounters {
  final SyncHistogram commits = new SyncHistogram();
  final AtomicLong batches = new AtomicLong();
  final AtomicLong records = new AtomicLong();
  final AtomicLong elections = new AtomicLong();
  final AtomicLong copiedBytes = new AtomicLong();

  /** Grows while an engine reads the journal or committed entries. */
  final AtomicLong replayed = new AtomicLong();

  /** Counts an entry that this node proposed, with its records and its commit latency. */
  void committed(int count, long nanos) {
    batches.incrementAndGet();
    records.addAndGet(count);
    commits.add(nanos);
  }
}
