/**
 * Finds messages by id or key, and waits for the end of a job or for a message with a key, without
 * a thread for each caller.
 *
 * <pre>
 *   MessageFinder ──▶ HashIndex ──▶ HashBlock        a topic's messages, by id or key
 *
 *   append, settlement ──▶ TopicWaiters ──▶ Waiter ──▶ Watch ──▶ the protocol's listener
 *                          by key, position            poll: reads the answers
 * </pre>
 *
 * <p>Publishing and settling threads only mark waiters. The protocol then polls its watch on a
 * thread that may wait for the log, with the permissions of the current request. Nothing here is
 * stored: after a restart or a change of leader, clients ask again.
 */
@NullMarked
package io.blipmq.core.search;

import org.jspecify.annotations.NullMarked;
