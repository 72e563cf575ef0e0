/**
 * The ways to receive that the embedded broker and the client share: listeners, iterators, Reactive
 * Streams publishers and requesters. This package is not part of the API.
 *
 * <pre>
 *   StandardBroker ───┬─▶ InboxRequester ─▶ ConsumerProbe
 *                     ├─▶ Replies
 *                     ▼
 *   StandardConsumer ─┬─▶ RunningListener ─┬─▶ ListenerLanes, ExecutorTasks    where a call runs
 *                     │                    ├─▶ RunningCalls, OrderedRetries    how it ends
 *                     │                    ├─▶ PostponedKeys, OwnSettlements   what it holds
 *                     │                    └─▶ Drainer, Patience, FirstValues  who waits for it
 *                     └─▶ DeliveryIterator, DeliveryPublisher
 * </pre>
 *
 * <p>A broker's thread only hands work over. Handlers run on the program's executor, or on the
 * library's threads.
 */
@NullMarked
package io.blipmq.api.internal.listener;

import org.jspecify.annotations.NullMarked;
