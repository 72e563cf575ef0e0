/**
 * Spring Boot integration for BlipMQ.
 *
 * <pre>
 *   BlipAutoConfiguration
 *     ├─ BlipProperties, SslProperties ─▶ BlipConnectionDetails ─▶ BrokerConnection ─▶ BlipMQ
 *     ├─ BlipListeners ─── methods with BlipListener
 *     │      └─ RunningListener ─▶ ListenerMethod ─▶ AsyncResults
 *     └─ BlipHealth
 * </pre>
 *
 * <p>Listeners start once the application has started, and stop before its beans are destroyed.
 * They run on virtual threads.
 */
@NullMarked
package io.blipmq.spring;

import org.jspecify.annotations.NullMarked;
