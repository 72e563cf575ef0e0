/**
 * The engine put together: {@link io.blipmq.core.Broker} is what the protocols and the embedded API
 * call.
 *
 * <pre>
 *   Broker ──▶ registry.Registry: topics and subscriptions by name
 *     ├──────▶ admin.Administration: operations on them
 *     ├──────▶ recovery.Recovery, recovery.Checkpoint: their state in the log
 *     ├──────▶ Maintenance: retention, memory, the log's space
 *     ├──────▶ schedule.Scheduler: recurring jobs
 *     └──────▶ explain.Explainer: why something does not work
 *
 *   imports run: embedded, keyspace ──▶ core ──▶ access ──▶ admin, recovery ──▶ explain
 *                ──▶ registry ──▶ subscription ──▶ topic ──▶ packed, timer, port
 * </pre>
 *
 * <p>This package assembles the others. Of its subpackages, only {@code embedded} and {@code
 * keyspace} depend on it.
 */
@NullMarked
package io.blipmq.core;

import org.jspecify.annotations.NullMarked;
