/**
 * Explains why something does not work and what to do about it, for the HTTP API, the command line
 * and the console. Reads the engine's state when asked, changes nothing, and costs nothing
 * otherwise.
 *
 * <pre>
 *   Explainer ──▶ Check: GroupCheck, PublisherCheck, MissedMessageCheck, … ──▶ Finding ──▶ Action
 *                   │
 *                   └──▶ delivery.Subscription, topic.BrokerTopic, port.MessageLog,
 *                        registry.PendingDeadLetters
 * </pre>
 *
 * <p>A call may take milliseconds, so it must not run on an event loop. It locks one subscription
 * or partition at a time, only to read its figures.
 */
@NullMarked
package io.blipmq.core.explain;

import org.jspecify.annotations.NullMarked;
