/**
 * Reads the unread messages of a cursor, from memory or from the journal.
 *
 * <pre>
 *   BacklogPosition (one a cursor)
 *       ▼
 *   ChunkWalker ◀── pages ── BacklogReader (one a cursor that is far behind) ◀── MessageLog
 *                                 ▲ turns
 *                            BacklogScheduler (one a subscription)
 * </pre>
 *
 * <p>The subscription's lock guards everything here. The journal's reading thread takes it to hand
 * over a page.
 */
@NullMarked
package io.blipmq.core.backlog;

import org.jspecify.annotations.NullMarked;
