/**
 * Compares brokers over the loopback interface, in turns in one run. Each broker is a process of
 * its own. The load generator of {@code blipmq bench} runs in this process, so it warms up once.
 *
 * <pre>
 *   NetworkFigures ──▶ Workload                           the load
 *        │         ──▶ Brokers ──▶ Contender ──▶ Running  a broker's process
 *        │         ──▶ IdleConnections, BusyConnections   loads with many connections
 *        └───────────▶ Figure ──▶ Tables                  the results
 * </pre>
 */
@NullMarked
package io.blipmq.benchmarks.network;

import org.jspecify.annotations.NullMarked;
