/**
 * The write-ahead log on a local disk. {@link io.blipmq.journal.Journal} assembles it; this package
 * has what runs while it is open: writing, syncing, reading back and reclaiming space.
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
 *   snapshot ──────────────────▶ Snapshots ─▶ Snapshot   the files as they were, for backups
 *
 *   packages:  this one ─┬─▶ recovery ─▶ segment ─┬─▶ format
 *                  tool ─┘                        └─▶ disk
 * </pre>
 *
 * <p>A record is appended by the thread that publishes, waits in the queue, is written with
 * whatever else waits, synced as the policy says, and its listener told by the writer. That is the
 * journal's thread; an {@link io.blipmq.core.port.EventLoopThread} spares it what is stored
 * quickly. Tests can open a journal without threads and step each of them: {@code
 * Journal.openStepped}.
 */
@NullMarked
package io.blipmq.journal;

import org.jspecify.annotations.NullMarked;
