/**
 * {@code blipmq top}: a broker's figures, live in a terminal.
 *
 * <pre>
 *   TopFeed ──▶ TopEvent, TopFigures ──▶ TopView ──▶ TopTable ──▶ FullScreen
 * </pre>
 */
@NullMarked
package io.blipmq.cli.top;

import org.jspecify.annotations.NullMarked;
