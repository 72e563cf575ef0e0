/**
 * The interfaces that the engine depends on, chiefly a durable log. Implementations live elsewhere.
 *
 * <pre>
 *   core ──▶ MessageLog ◀── blipmq-journal   segments on a local disk
 *                 ▲     ◀── blipmq-cluster   replicated
 *                 │
 *             LogRecord    the log's contents: the broker's state is the result of reading the
 *                          records in order; nothing else is authoritative
 * </pre>
 *
 * <p>{@link io.blipmq.core.port.LogSnapshot} is for backups. Time and randomness come in through
 * {@link io.blipmq.core.port.Environment}.
 */
@NullMarked
package io.blipmq.core.port;

import org.jspecify.annotations.NullMarked;
