/**
 * The engine put together: a broker in this process, and the embedded {@link io.blipmq.api.BlipMQ}.
 *
 * <pre>
 *   EmbeddedBroker, gateway ──▶ Broker ──▶ TopicRegistry        name ▶ topic.BrokerTopic
 *                                 │   └──▶ SubscriptionRegistry name ▶ subscription.Subscription
 *                                 ├──▶ TopicExpiry: implicit topics go by themselves
 *                                 ├──▶ schedule.Scheduler: recurring jobs
 *                                 ├──▶ Recovery   ◀── port.MessageLog (replay)
 *                                 ├──▶ Checkpoint ──▶ RetryingLog ──▶ port.MessageLog
 *                                 ├──▶ Maintenance: retention, memory, EngineNeeds ─▶ the log's space
 *                                 └──▶ explain.Explainer: why something does not work
 *
 *   imports run: core ──▶ explain ──▶ subscription ──▶ topic ──▶ timer, port
 * </pre>
 *
 * <p>This package assembles; its sub-packages do not know it. The registries' locks are taken
 * before a subscription's or a partition's, never while one of these is held.
 */
@NullMarked
package io.blipmq.core;

import org.jspecify.annotations.NullMarked;
