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
 *     └─ AckDeadlines       overdue deliveries          ├─ Dispositions       answers, extensions
 *                                                       ├─ Redeliveries       retries, dead letters
 *   Subscription                                        ├─ DeferredMessages   long waits
 *     ├─ Positions ─▶ CursorSeek, RangeSettlement       └─ CursorRecovery     after a restart
 *     └─ SubscriptionJournal
 * </pre>
 *
 * <p>The packages {@code attempt} and {@code outcome} hide what is stored.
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
