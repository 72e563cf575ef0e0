/**
 * Redis lists. A list is a topic with the group {@code redis}, which the engine's {@code TopicList}
 * gives two ends. A view is a key that shows the values which LMOVE has left in flight.
 *
 * <pre>
 *   ListCommands ──push──▶ topic ──▶ TopicList ──lease──▶ Element ─┬─ Pop: settled once written
 *        └─ ListWait ──▶ KeyWait × n: a waiter, or a watch         └─ Move ─┬─▶ Views
 *   IndexCommands ──▶ Values: of a list or a view                           └─▶ Transfer to a list
 *   Lists ──▶ ListQueues: finds, creates and removes lists
 * </pre>
 *
 * <p>Locks are taken in this order: the watches, a wait, the engine's. Nothing calls the engine
 * under the lock of the views.
 */
@NullMarked
package io.blipmq.gateway.redis.list;

import org.jspecify.annotations.NullMarked;
