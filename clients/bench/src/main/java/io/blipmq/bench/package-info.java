/**
 * Loads a broker with messages, and says how it bore that: rates, latencies, losses, violations of
 * order, and what the processors did for it.
 *
 * <pre>
 *   Plan ──▶ Bench ──▶ LoadPublisher  ──┐
 *              │  └──▶ LoadSubscriber ──┴─▶ LoadConnection ──▶ Dialect
 *              ▼                                                  ▲
 *            Result ──▶ LatencyChart      NativeDialect, MqttDialect, NatsDialect, RedisDialect
 * </pre>
 *
 * One thread does it all, and makes no object for a message: packets are written once, before the
 * load begins, and those that come are looked at where they lie. So a load costs less than the
 * broker that it measures, which runs on the same processors.
 *
 * <p>It speaks each broker's protocol itself: with their client libraries it would measure the
 * libraries, and Netty's codecs make an object for each packet. A generator in C is only slightly
 * cheaper. Reconsider when a run shows the generator using more processor time than the broker.
 */
@NullMarked
package io.blipmq.bench;

import org.jspecify.annotations.NullMarked;
