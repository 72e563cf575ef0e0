/**
 * BlipMQ in applications with Spring Boot.
 *
 * <pre>
 *   BlipAutoConfiguration
 *     ├─ BlipProperties, SslProperties ─▶ BlipConnectionDetails ─▶ BrokerConnection ─▶ BlipMQ
 *     ├─ BlipListeners ─── methods with BlipListener
 *     │      └─ RunningListener ─▶ ListenerMethod ─▶ AsyncResults
 *     └─ BlipHealth
 * </pre>
 *
 * <p>Listeners begin when the application has started, and end before its beans do. They run on
 * virtual threads.
 */
@NullMarked
package io.blipmq.spring;

import org.jspecify.annotations.NullMarked;
