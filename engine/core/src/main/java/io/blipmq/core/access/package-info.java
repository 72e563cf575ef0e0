/**
 * The engine's checked entrance: what one caller may do with topics and groups.
 *
 * <pre>
 *   a protocol ──▶ BrokerAccess ──▶ GroupAccess ──▶ subscription.Leases
 *                   │ checks the permission of its Caller, and audits deletions
 *                   └─▶ registry.Registry
 * </pre>
 *
 * <p>A protocol keeps its bytes and its own state, and leaves delivery to the engine: wake-ups, key
 * order, deadlines and the memory limit apply to its clients as to any consumer. Any thread may
 * call these classes, and nothing here waits for the journal.
 */
@NullMarked
package io.blipmq.core.access;

import org.jspecify.annotations.NullMarked;
