/**
 * Which messages of a subscription have ended, how they ended, and the journal's record of that.
 *
 * <pre>
 *   SettlementRecorder (one a group) ──▶ MessageLog
 *        ▼
 *   SettlementLedger (one a cursor)
 *     ├─ SettledOffsets              a floor, and the settled ranges above it
 *     └─ Outcomes ─▶ OutcomeMap      the outcome of each offset, two bytes for each change
 * </pre>
 *
 * <p>Acknowledged is the default, so a healthy queue stores no outcome. The journal gets the other
 * outcomes inside the record that settles their offsets.
 *
 * <p>The subscription's lock guards everything here.
 */
@NullMarked
package io.blipmq.core.delivery.outcome;

import org.jspecify.annotations.NullMarked;
