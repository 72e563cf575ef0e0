/**
 * The commands for Redis streams. The engine's {@code Streams} keeps the entries and the groups.
 *
 * <pre>
 *   StreamCommands ─┬─ WriteCommands ──▶ Trim, Fields
 *                   ├─ RangeCommands, TailRead, GroupRead ──▶ Entries ──▶ Fields
 *                   └─ GroupCommands, PendingCommands, InfoCommands ──▶ GroupNames, StreamIds
 * </pre>
 *
 * <p>{@code Fields} maps an entry's fields to a message and back. Commands run on event loops. One
 * that comes to a message which only the journal has is run again on a virtual thread.
 */
@NullMarked
package io.blipmq.gateway.redis.stream;

import org.jspecify.annotations.NullMarked;
