/**
 * Replays the log at startup, and distinguishes damage from the remains of a crash or a power cut.
 * Runs on the thread that opens the journal.
 *
 * <pre>
 *   CheckpointFinder ─▶ Replay ─▶ the engine's reader
 *      where to begin     ├─▶ SegmentScan: the records, and a Finding for each unreadable range
 *                         ├─▶ OlderSegments: those that the checkpoint lists are there
 *                         ├─▶ EmptySegments: a torn tail, or a journal that is gone
 *                         ├─▶ Losses: what the damage has cost
 *                         ├─▶ CleanEnd: afterwards, nothing of the last clean stop is missing
 *                         ├─▶ Salvage: sets damage aside, and applies the Remedy of each Finding
 *                         └─▶ UnsyncedTail: cut off, as far as SyncMarks say that it was not synced
 * </pre>
 *
 * <p>The offline tool uses the same scan, findings and remedies.
 *
 * <p>{@link io.blipmq.journal.recovery.JournalHealth} makes failures and damage known to all
 * threads.
 */
@NullMarked
package io.blipmq.journal.recovery;

import org.jspecify.annotations.NullMarked;
