/**
 * Redis lists as queues. A list is a topic with the group {@code redis}; a view is a key that shows
 * the messages which LMOVE has left in flight.
 *
 * <pre>
 *   Lists ──push──▶ topic ──▶ ListQueue ──take──▶ Element ──┬─ Pop: acknowledged once written
 *     │                          │                          └─ Move ──▶ Views, or another list
 *     └─ ListQueues              └─ wakes ──▶ Waiters ──▶ ListWait
 * </pre>
 *
 * <p>Locks are taken in this order: a queue, the engine's, then those of the views and the waiters,
 * under which nothing calls the engine.
 */
@NullMarked
package io.blipmq.gateway.redis.list;

import org.jspecify.annotations.NullMarked;
