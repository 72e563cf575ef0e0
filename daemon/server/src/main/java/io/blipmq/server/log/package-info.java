/**
 * How the daemon logs: one line per event on standard output, time, level, then {@code event=name
 * key=value …}.
 *
 * <pre>
 *   slf4j ─▶ Logback ─▶ LineLayout or JsonLayout ─▶ LogOutput ─▶ standard output (daemon)
 *                   └────▶ LineLayout ─▶ standard error (any other program)
 *                ▲
 *                └── LogSetup: found by Logback when it starts; no XML is read, which would take
 *                    longer than the rest of the start
 * </pre>
 *
 * <p>Setting {@code -Dlogback.configurationFile} selects Logback's own configuration instead.
 */
@NullMarked
package io.blipmq.server.log;

import org.jspecify.annotations.NullMarked;
