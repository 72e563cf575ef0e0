/**
 * Subscriptions: cursors over partitions, what is in flight from them, and the consumers that share
 * them.
 *
 * <pre>
 *   ConsumerState ─poll─▶ Consumers ─▶ Dispatcher ─▶ Cursor (one a partition) ─▶ DeliveryAdmission
 *     ├─ ConsumerRole   a connection or a lease owner   ├─ Backlog            unread
 *     ├─ Poller         the client that is signalled    ├─ PendingMessages    ready, or in KeyLanes
 *     ├─ AckDeadlines   its messages in flight          ├─ UnackedMessages    all entries
 *     ├─ InFlightRuns   those without an entry yet      ├─ Dispositions       acknowledgements
 *     └─ Isolation      the rule for suspects           ├─ Redeliveries       retries, dead letters
 *                                                       └─ DeferredMessages   long waits
 *
 *   Subscription ─▶ SubscriptionJournal ─▶ SettlementRecorder ─▶ MessageLog
 *
 *            deliver              accept / reject to dead letters
 *   unread ─────────▶ IN_FLIGHT ────────────────────────────────▶ SETTLED
 *                      ▲    │ retry, ack deadline, consumer's end     ▲
 *                      │    ▼                                         │ accept, TTL
 *                     PENDING ◀──backoff──  WAITING ──────────────────┘
 * </pre>
 *
 * <p>A message enters flight only through {@code DeliveryAdmission.admit}, and is settled only
 * through its cursor, with an outcome. This package builds on {@code backlog}, {@code waiting},
 * {@code attempt}, {@code outcome} and {@code filter}. The packages {@code lease} and {@code
 * report} build on it, and use its parts under the lock; others use only the subscription and its
 * consumers.
 *
 * <p>One lock for each subscription; consumers poll on their own threads. A subscription may call a
 * partition while it holds its lock, never the other way round. Calls to other components (dead
 * letters, other consumers' signals) are made after unlocking.
 */
@NullMarked
package io.blipmq.core.subscription;

import org.jspecify.annotations.NullMarked;
