/**
 * The commands for Redis lists. The engine's {@code Lists} keeps the values.
 *
 * <pre>
 *   ListCommands ─┬─ pushes
 *                 ├─ ListWait ─┬─ Pop ──▶ Popped: settles values once their reply is written
 *                 │            └─ Move
 *                 ├─ RepeatedPop ──▶ Popped: a pipeline's copies of one pop
 *                 └─ IndexCommands ──▶ Search
 * </pre>
 *
 * <p>Commands run on event loops. A long scan, or one that needs the journal, runs on a virtual
 * thread.
 */
@NullMarked
package io.blipmq.gateway.redis.list;

import org.jspecify.annotations.NullMarked;
