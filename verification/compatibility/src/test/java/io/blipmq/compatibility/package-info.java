/**
 * Checks that what each release offered still works; see docs/compatibility.md.
 *
 * <pre>
 *   a release's jars ── Recorder ──▶ releases/NAME/ ◀── the tests ── today's code
 * </pre>
 *
 * <p>Both sides use the same probes: {@code JavaApi}, {@code Commands}, {@code Session}, {@code
 * OpenApi}, {@code Configuration}, {@code Meters} and {@code Frames}. The recorder compiles them
 * against the release, so they use no test library, and of BlipMQ only what every release has.
 */
@NullMarked
package io.blipmq.compatibility;

import org.jspecify.annotations.NullMarked;
