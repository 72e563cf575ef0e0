/**
 * The Java API of BlipMQ, for both embedded and remote brokers. Start with {@link
 * io.blipmq.api.BlipMQ}.
 *
 * <pre>
 *   BlipMQ.open()      ──▶ embedded broker (blipmq-core)   ┐
 *                                                          ├─▶ BlipMQ ─▶ Topic ─▶ Consumer ─▶ Delivery
 *   BlipMQ.connect(…)  ──▶ remote broker  (blipmq-client)  ┘      └────▶ Topics (create, delete, statistics)
 * </pre>
 *
 * <p>The package consists of value types (such as {@link io.blipmq.api.Message}, {@link
 * io.blipmq.api.Delivery} and the options), the interfaces that a broker implements, and one sealed
 * family of exceptions, {@link io.blipmq.api.BlipException}. Implementations are found with {@link
 * java.util.ServiceLoader}.
 *
 * <p>{@link io.blipmq.api.TypedTopic} and {@link io.blipmq.api.TypedConsumer} are thin wrappers
 * that carry objects instead of bytes, using the formats of {@link io.blipmq.api.codec}.
 *
 * <p>Unless noted otherwise, value types are immutable, and interfaces are safe for use by any
 * number of threads, including virtual threads. A blocking method parks the calling thread. If the
 * thread is interrupted, the method returns early or, if it declares {@link InterruptedException},
 * throws it.
 */
@NullMarked
package io.blipmq.api;

import org.jspecify.annotations.NullMarked;
