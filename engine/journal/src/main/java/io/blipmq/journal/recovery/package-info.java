/**
 * Reads the log at a start, and tells damage from what a crash or a power cut leaves. Runs on the
 * thread that opens the journal.
 *
 * <pre>
 *   CheckpointFinder ─▶ Replay ─▶ the engine's reader
 *      where to begin     ├─▶ OlderSegments: those that the checkpoint lists are there
 *                         ├─▶ Salvage: damage is set aside
 *                         └─▶ UnsyncedTail: cut off, as far as SyncMarks say that it was not synced
 * </pre>
 *
 * <p>{@link io.blipmq.journal.recovery.JournalHealth} holds what is wrong, for all threads.
 */
@NullMarked
package io.blipmq.journal.recovery;

import org.jspecify.annotations.NullMarked;
