/**
 * Subscriptions: cursors over partitions, what is in flight from them, and the consumers that share
 * them.
 *
 * <pre>
 *   ConsumerState ─poll──▶ Subscription ──▶ Cursor (one a partition) ──reads──▶ topic.Partition
 *      │                   │             ├─ Backlog ◀─ BacklogReader ◀── MessageLog, if far behind
 *      │  settle             │             ├─ KeyLanes      one consumer at a time for each key
 *      ▼                     │             ├─ UnackedMessages: offset ▶ UnackedMessage, in flight or waiting
 *   UnackedMessage states    │             └─ SettledOffsets: recorded in the journal
 *                            ├─ SettlementRecorder ──▶ MessageLog
 *                            └─ KeptLeases ──▶ AttemptStore     keeps leases across a restart
 *
 *   ConsumerState ──▶ InFlightRuns     first deliveries, until they need an UnackedMessage
 *
 *   Leases ──▶ LeaseOwner (a name, with a ConsumerState) ──▶ Lease
 *                 ▲ polled for by each LeaseWaiter, a blocked client
 *
 *            deliver              accept / reject to dead letters
 *   unread ─────────▶ IN_FLIGHT ────────────────────────────────▶ SETTLED
 *                      ▲    │ retry, ack deadline, consumer's end     ▲
 *                      │    ▼                                         │ accept, TTL
 *                     PENDING ◀──backoff──  WAITING ──────────────────┘
 * </pre>
 *
 * <p>One lock for each subscription; consumers poll on their own threads. A subscription may call a
 * partition while it holds its lock, never the other way round. Calls to other components (dead
 * letters, other consumers' signals) are made after unlocking.
 */
@NullMarked
package io.blipmq.core.subscription;

import org.jspecify.annotations.NullMarked;
