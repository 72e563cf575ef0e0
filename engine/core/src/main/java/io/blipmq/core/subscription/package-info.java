/**
 * Subscriptions: cursors over partitions, what is in flight from them, and the consumers that share
 * them. This package moves messages between those; the rules and structures that stand alone are in
 * the packages below.
 *
 * <pre>
 *   ConsumerState ─poll─▶ Consumers ─▶ Dispatcher ─▶ Cursor (one a partition) ─▶ DeliveryAdmission
 *     ├─ ConsumerRole       connection or lease owner   ├─ Backlog            unread
 *     ├─ Poller             the client to signal        ├─ PendingMessages    ready for a consumer
 *     ├─ InFlightRuns       deliveries without entries  ├─ UnackedMessages    all entries
 *     └─ ConsumerDeadlines  overdue deliveries          ├─ Dispositions       answers, extensions
 *                                                       ├─ Redeliveries       retries, dead letters
 *   Subscription                                        ├─ DeferredMessages   long waits
 *     ├─ Positions ─▶ CursorSeek, RangeSettlement       └─ CursorRecovery     after a restart
 *     └─ SubscriptionJournal
 * </pre>
 *
 * <p>These packages do not depend on this one:
 *
 * <ul>
 *   <li>{@code context}: the name, settings and lock that all parts share
 *   <li>{@code backlog}: reading unread messages, from memory or the journal
 *   <li>{@code flight}: entries and their states, key order, ack deadlines and memory
 *   <li>{@code waiting} and {@code attempt}: long waits as positions, and their counts and errors
 *   <li>{@code outcome}: settled offsets, and their records in the journal
 *   <li>{@code worker}: the rules for suspects and slow consumers
 *   <li>{@code progress}, {@code deadletter} and {@code filter}
 * </ul>
 *
 * <p>A message enters flight only through {@code DeliveryAdmission.admit}, and is settled only
 * through its cursor, with an outcome. {@code DropRules} says whether one has ended undelivered.
 * The packages {@code lease} and {@code report} build on this one, and use its parts under the
 * lock; {@code admin} and {@code explain} also reach single cursors.
 *
 * <p>One lock for each subscription; consumers poll on their own threads. A subscription may call a
 * partition while it holds its lock, never the other way round. Calls to other components (dead
 * letters, other consumers' signals) are made after unlocking.
 */
@NullMarked
package io.blipmq.core.subscription;

import org.jspecify.annotations.NullMarked;
