/**
 * The Redis protocol: connections, and the commands that belong to no data type.
 *
 * <pre>
 *   RedisProtocol ──▶ RedisConnection ──▶ Pipeline ──▶ CommandTable ─┬─ ConnectionCommands
 *                          │                 ├─ Request               ├─ ServerCommands
 *                          │                 └─ Blocking              ├─ KeyCommands
 *                          └─ AppendReply                             └─ list, stream, channel
 * </pre>
 *
 * <p>A connection runs entirely on its event loop. Other threads complete a reply or wake a wait,
 * and then post to the connection's mailbox, which resumes the pipeline.
 *
 * <p>A Transaction queues commands, and an Execution runs them. PendingPushes stores the pushes
 * that a crash must not lose, and a DetachedClient redoes them.
 */
@NullMarked
package io.blipmq.gateway.redis;

import org.jspecify.annotations.NullMarked;
