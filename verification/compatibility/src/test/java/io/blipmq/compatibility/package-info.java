/**
 * Checks that what the last release offered still works, and that the data of every release opens;
 * see the README of this module.
 *
 * <pre>
 *   a release's jars ── Recorder ──▶ releases/NAME/ ◀── the tests ── today's code
 * </pre>
 *
 * <p>Both sides use the same probes: {@code Commands}, {@code Session}, {@code OpenApi}, {@code
 * Configuration}, {@code Meters} and {@code Frames}. The recorder compiles them against the
 * release, so they use no test library.
 */
@NullMarked
package io.blipmq.compatibility;

import org.jspecify.annotations.NullMarked;
