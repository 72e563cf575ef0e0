/**
 * Exposes a broker's statistics as Micrometer meters.
 *
 * <pre>
 *   MeterRegistry ─▶ meters ─▶ StatsCache: the last answer, at most a second old ─▶ BlipMQ
 * </pre>
 *
 * <p>All types are thread-safe. The only thread started is a virtual thread that queries the
 * broker.
 */
@NullMarked
package io.blipmq.micrometer;

import org.jspecify.annotations.NullMarked;
