/**
 * Inspects and repairs a journal that no broker is using. It implements {@code blipmq wal}.
 *
 * <pre>
 *   blipmq wal ─┬─▶ OfflineJournal ─┬─▶ Inspector ──▶ DamageClassifier   ls, verify
 *               │                   ├─▶ Export                           export
 *               │                   └─▶ Dump                             dump
 *               └─▶ Repair ──▶ Inspector, then Salvage for each Finding  repair
 *
 *   All read through FolderReader, LogState (names, what is settled) and
 *   OfflineFolder (lock) ──▶ SegmentScan ──▶ SegmentDecoder ──▶ FoundRecord, Finding
 * </pre>
 *
 * <p>The scan, its findings and their remedies are those of a start.
 *
 * <p>Everything runs on the caller's thread. Memory depends on the number of topics and the size of
 * the largest record, never on the number of messages.
 */
@NullMarked
package io.blipmq.journal.tool;

import org.jspecify.annotations.NullMarked;
