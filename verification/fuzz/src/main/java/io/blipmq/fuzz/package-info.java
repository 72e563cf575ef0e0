/**
 * The properties that Jazzer checks on the parsers that we wrote. Everything runs in one process
 * and on one thread, without a broker or a socket.
 *
 * <pre>
 *   fuzz.sh ──▶ Campaign ──▶ Target ──▶ Seeds      inputs from tests, fixtures and recordings
 *                              │
 *                              └──────▶ Checks     equal contents, bounded allocation
 * </pre>
 */
@NullMarked
package io.blipmq.fuzz;

import org.jspecify.annotations.NullMarked;
