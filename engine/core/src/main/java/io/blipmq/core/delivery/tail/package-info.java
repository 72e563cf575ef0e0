/**
 * The index that the subscribers of one wide pattern share, so that none needs a cursor for each
 * topic. It knows nothing of subscriptions; docs/decisions/patterns.md has the reasons.
 *
 * <pre>
 *   TailPartition ──stored──▶ Tail:  TailEntry ─ TailEntry ─ TailEntry ─ TailEntry
 *   (one for each partition)             ▲                       ▲
 *         │                         TailPosition            TailPosition ──▶ PackedColumn
 *   ParkedOffsets
 *                             TailBudget: the memory of all tails
 * </pre>
 *
 * <p>An entry counts the positions that have yet to read it, and leaves when none is left. A
 * position is <i>excused</i> from a partition's entries while its subscription has a cursor there,
 * or has <i>parked</i>: kept only the offset at which it needs one.
 *
 * <p>A LightMessage stands between the entries, and holds the message of a topic without a
 * partition.
 *
 * <p>One lock guards the links and counts of all tails. A publication draws its arrival number
 * under it, so every tail is in the order of arrival. It is taken last, and a position follows the
 * links without it.
 */
@NullMarked
package io.blipmq.core.delivery.tail;

import org.jspecify.annotations.NullMarked;
