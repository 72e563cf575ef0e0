package io.blipmq.server.metrics;

import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.journal.Journal;
import io.blipmq.journal.SyncLatency;
import java.util.Optional;

/**
 * The journal's statistics for the status pages.
 *
 * @param stats {@link LogStats#NONE} without a journal
 * @param health healthy without a journal
 * @param damagedStretches the damaged ranges that were set aside and not yet removed
 * @param syncLatency empty without a journal
 */
record JournalFigures(
    LogStats stats,
    MessageLog.Health health,
    int damagedStretches,
    Optional<SyncLatency> syncLatency) {
  static JournalFigures of(Journal journal) {
    return new JournalFigures(
        journal.stats(),
        journal.health(),
        journal.reportedDamages().size(),
        Optional.of(journal.syncLatency()));
  }
}
