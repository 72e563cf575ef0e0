/**
 * The Redis protocol: connections, and the commands that belong to no data type.
 *
 * <pre>
 *   RedisProtocol ──▶ RedisConnection ──▶ Pipeline ──▶ CommandTable ─┬─ ConnectionCommands
 *                          │                 ├─ Request               ├─ ServerCommands
 *                          │                 └─ Blocking              ├─ KeyCommands
 *                          └─ AppendBatch                             └─ list, stream, channel
 * </pre>
 *
 * <p>Everything of a connection runs on its event loop. Other threads complete a reply or wake a
 * wait, and then post one letter, which makes the connection go on.
 */
@NullMarked
package io.blipmq.gateway.redis;

import org.jspecify.annotations.NullMarked;
