/**
 * The engine put together: {@link io.blipmq.core.Broker} is what the protocols and the embedded API
 * call. {@code Maintenance} is its periodic work on retention, memory and the log's space.
 *
 * <pre>
 *   embedded, keyspace   the Java API; Redis's view of topics
 *   (this package)       assembles the packages below
 *   access               the checked entrance for protocols
 *   admin                administration, and the status of jobs
 *   explain              findings: why something does not work
 *   registry, search     topics and groups by name; messages by id or key
 *   delivery             subscriptions, consumers and unsettled messages
 *   topic                publishing, partitions and history
 *   runtime              the clock, timers and a lock
 *   port                 the log and the environment, as the engine needs them
 * </pre>
 *
 * <p>A package uses only the rows below its own, which {@code ArchitectureTest} checks.
 */
@NullMarked
package io.blipmq.core;

import org.jspecify.annotations.NullMarked;
