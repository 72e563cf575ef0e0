/**
 * The write-ahead log on a local disk. {@link io.blipmq.journal.Journal} assembles it; this package
 * does the work of an open journal: writing, syncing, reading back and reclaiming space.
 *
 * <pre>
 *   any thread                     blipmq-journal, or an event loop (one at a time)
 *   append ─▶ AppendQueue ═swap═▶ JournalWriter ─▶ SegmentWriter ─▶ segment
 *             two batches              │            ids, encoding, rotation
 *                                      └─▶ Syncer ◀─ IntervalSync
 *                                                    blipmq-journal-sync
 *
 *   any thread                     blipmq-journal-reader (one)
 *   read ────▶ ReadingThread ─▶ LogReader ─▶ segment
 *   reclaim ─▶      one task    Reclaimer
 *                   at a time      │ spares what they hold
 *                                  ├─▶ Compactor ─▶ compaction
 *                                  ├─▶ SegmentRemover
 *   snapshot ──────────────────▶ Snapshots ─▶ Snapshot   the files as they were, for backups
 *
 *   packages:  this one ─┬─▶ recovery ─▶ segment ─┬─▶ format
 *                  tool ─┘                        └─▶ disk
 * </pre>
 *
 * <p>The publishing thread appends a record to the queue. The writer writes it with all other
 * waiting records, syncs as the policy requires, and notifies its listener. The writer is the
 * journal's thread, except that an {@link io.blipmq.core.port.EventLoopThread} writes small batches
 * itself. Tests can open a journal without threads and step each thread's work by hand: {@code
 * Journal.openStepped}.
 */
@NullMarked
package io.blipmq.journal;

import org.jspecify.annotations.NullMarked;
