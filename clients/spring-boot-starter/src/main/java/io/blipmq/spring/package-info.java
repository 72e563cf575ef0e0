/**
 * Spring Boot integration for BlipMQ.
 *
 * <pre>
 *   BlipAutoConfiguration
 *     ├─ BlipProperties, SslProperties ─▶ BlipConnectionDetails ─▶ BrokerConnection ─▶ BlipMQ
 *     ├─ BlipListeners ─── ListenerBean ─── ListenerMethod (a method with BlipListener)
 *     │      └─ RunningListener ─▶ ListenerHandler ─▶ ApplicationJsonCodec, AsyncResults
 *     ├─ Observations ─▶ ObservedBroker ─▶ ObservedTopic
 *     └─ BlipHealth
 * </pre>
 *
 * <p>Listeners start once the application has started, and stop before their beans are destroyed.
 * They run on virtual threads.
 */
@NullMarked
package io.blipmq.spring;

import org.jspecify.annotations.NullMarked;
