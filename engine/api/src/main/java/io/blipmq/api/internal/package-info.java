/**
 * Text handling that BlipMQ's own modules share. This package is not part of the API and may change
 * in any release.
 *
 * <pre>
 *   a user's name ──▶ Printable    ──▶ a terminal, a line of the log
 *   a user's name ──▶ ShellCommand ──▶ a command to copy
 *   a saved file  ──▶ SavedText    ──▶ text
 * </pre>
 *
 * <p>It depends on the JDK alone, so that every package may use it, {@code io.blipmq.api} included.
 */
@NullMarked
package io.blipmq.api.internal;

import org.jspecify.annotations.NullMarked;
