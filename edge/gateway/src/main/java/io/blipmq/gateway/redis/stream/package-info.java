/**
 * Redis streams: a stream is a topic with one partition, and its groups are the engine's groups.
 *
 * <pre>
 *   WriteCommands   RangeCommands   TailRead   GroupRead   GroupCommands   PendingCommands
 *                                       │
 *   Streams ──▶ Stream × n ──▶ EntryReader      IDs to offsets, offsets to entries
 *                   ├────────▶ DeletedEntries   what XDEL hides, in a table
 *                   └────────▶ Group × n        pending entries, which are the engine's leases
 *                                ├──▶ Consumers       the names that XINFO shows
 *                                └──▶ DeliveredMark   what XACK may settle after a restart
 * </pre>
 *
 * <p>An ID is the time that the partition stamped on a message, and its offset, so IDs rise with
 * offsets. {@code Fields} maps an entry's fields to a message and back.
 *
 * <p>Commands run on event loops. One that comes to a message which only the journal has is run
 * again from its start on a virtual thread, so each command reads all that it needs before it
 * changes anything. Locks are taken in the order stream, group, engine, and nothing is read from
 * the journal under them.
 */
@NullMarked
package io.blipmq.gateway.redis.stream;

import org.jspecify.annotations.NullMarked;
