/**
 * The daemon's status pages: {@code /metrics} for Prometheus, {@code /healthz} and {@code /readyz}
 * for probes.
 *
 * <pre>
 *   Prometheus, probes ─▶ gateway.Gateway.serve ─▶ StatusPages ─▶ MetricsPage ─▶ Exposition (text)
 *                                                    ▲    │            ▲
 *                    BlipServer ── broker, journal ──┘    └── Figures ─┘
 * </pre>
 *
 * <p>Everything is read when it is asked for, except stalls, which the {@code Watchdog} looks for
 * on its own thread. The text format is written by hand because the Prometheus client library
 * rejects several released counter names, which do not end in {@code _total}.
 */
@NullMarked
package io.blipmq.server.metrics;

import org.jspecify.annotations.NullMarked;
