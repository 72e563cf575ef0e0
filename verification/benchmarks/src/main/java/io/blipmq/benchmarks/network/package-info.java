/**
 * Compares brokers over the loopback interface, in turns in one run. Each workload starts each
 * broker afresh, loads it with {@code blipmq bench} in a process of its own, and stops it.
 *
 * <pre>
 *   NetworkFigures ──▶ Workload      the load
 *        │         ──▶ Contender ──▶ Running   a broker's process
 *        └─────────▶ IdleConnections           the memory that they take
 * </pre>
 */
@NullMarked
package io.blipmq.benchmarks.network;

import org.jspecify.annotations.NullMarked;
