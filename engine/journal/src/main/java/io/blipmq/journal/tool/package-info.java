/**
 * Inspects and repairs a journal that no broker is using. It implements {@code blipmq wal}.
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
 * <p>Everything runs on the caller's thread. Memory depends on the number of topics and the size of
 * the largest record, never on the number of messages.
 */
@NullMarked
package io.blipmq.journal.tool;

import org.jspecify.annotations.NullMarked;
