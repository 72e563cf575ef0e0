/**
 * What lists, streams and channels are built on: types that the connection and all of them import.
 *
 * <pre>
 *   Command ──run──▶ Reply, at once
 *      │      ├────▶ PendingReply, completed by any thread
 *      │      └────▶ Wait, attempted again each time that it is woken
 *      ├─ Client: the connection
 *      └─ RedisContext: limits, and the engine's keyspace, in which a Key names a topic
 * </pre>
 *
 * <p>Commands run on the connection's event loop, in order, and must not block. A command starts
 * when all earlier replies are complete, unless it and all unanswered commands are pipelined.
 */
@NullMarked
package io.blipmq.gateway.redis.command;

import org.jspecify.annotations.NullMarked;
