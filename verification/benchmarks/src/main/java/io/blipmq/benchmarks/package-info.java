/**
 * Benchmarks of the journal. One run alternates between it, other products, and baseline programs
 * that only write, sync and read.
 *
 * <pre>
 *   JournalFigures ──▶ Flow ──▶ Log ◀── BlipLog, ArtemisLog, ChronicleLog, BareLog
 *        │
 *        ├──▶ RecoveryFigures   a start beside a bare read of the same files
 *        └──▶ HeapFigures       what a backlog costs in memory
 * </pre>
 */
@NullMarked
package io.blipmq.benchmarks;

import org.jspecify.annotations.NullMarked;
