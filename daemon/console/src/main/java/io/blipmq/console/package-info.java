/**
 * The web console. Its files are in {@code src/main/resources}: modules and styles as browsers read
 * them, with no build step. The page uses the HTTP API and nothing else; this package serves its
 * files, and exchanges an API key for a cookie.
 *
 * <pre>
 *   browser ── GET /console/… ──────────▶ PageFiles
 *           ── POST /console/login, key ─▶ BrowserSessions ── a cookie for the browser
 *           ── /api/v1/…, cookie ────────▶ gateway ── whose is it? ──▶ BrowserSessions ──▶ the keys
 * </pre>
 *
 * <p>The page loads screens on demand and lists page by page, and draws only the visible rows. The
 * live tail polls for the latest messages and counts the others by their offsets, so a busy topic
 * costs no more than a quiet one.
 */
@NullMarked
package io.blipmq.console;

import org.jspecify.annotations.NullMarked;
