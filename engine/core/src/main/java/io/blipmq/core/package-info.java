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
 *   imports run: core ──▶ admin, recovery ──▶ registry, explain
 *                ──▶ subscription ──▶ topic ──▶ timer, port
 * </pre>
 *
 * <p>This package assembles, and has the embedded API; its sub-packages do not know it.
 */
@NullMarked
package io.blipmq.core;

import org.jspecify.annotations.NullMarked;
