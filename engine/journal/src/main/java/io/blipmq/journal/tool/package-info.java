/**
 * Looks into a journal that no broker holds: what the command {@code blipmq wal} is made of.
 *
 * <pre>
 *   blipmq wal ──▶ OfflineJournal ──▶ Inspector ──▶ DamageClassifier  ls, verify
 *                     │   │   └─────▶ Export ◀── LogState         export
 *                     │   └──────────▶ Dump                       dump
 *                     └──▶ Repair                                 repair
 *                              │
 *                          FolderReader, LogState (names, what is settled)
 *                              │
 *                          OfflineFolder (lock) ──▶ SegmentScan ──▶ FoundRecord, DamagedStretch
 * </pre>
 *
 * <p>One thread, the caller's. Memory is taken by the number of topics, and the size of the largest
 * record, never by the number of messages.
 */
@NullMarked
package io.blipmq.journal.tool;

import org.jspecify.annotations.NullMarked;
