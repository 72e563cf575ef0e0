/**
 * The messages that a subscription has read and not settled: their entries, and the structures that
 * hold them. The subscription moves entries between states; nothing here knows a cursor.
 *
 * <pre>
 *   MessageEntry     the state and the counts of one message
 *   OffsetMap        a cursor's entries, by offset
 *   KeyLanes         a cursor's entries, by key; keeps the order of each key
 *   AckDeadlines     a consumer's entries in flight, by deadline
 *   UnackedMemory    the memory that a cursor's entries are charged
 *   Disposition      a consumer's answer to a delivery
 *
 *   unread ──▶ IN_FLIGHT ──accept──────────────────────────────▶ SETTLED
 *               ▲  │ │ └──reject, last attempt──▶ DEAD ──stored──▶ SETTLED
 *               │  │ └──retry, ack deadline──▶ WAITING ──long wait──▶ DEFERRED
 *               │  ▼ given back                   │ backoff over        │ read again
 *              PENDING ◀──────────────────────────┴─────────────────────┘
 * </pre>
 *
 * <p>A purge, a cancellation or the TTL can also settle a message that waits.
 *
 * <p>The subscription's lock guards everything here.
 */
@NullMarked
package io.blipmq.core.flight;

import org.jspecify.annotations.NullMarked;
