/**
 * A compact form for history that stays in memory after every reader has passed it.
 *
 * <pre>
 *   a chunk's slots    [ 0 ][ 1 ][ 2 ][ 3 ][ 4 ]
 *                        └────┼────┘    │    │
 *                      PackedMessages   objects, as they were published
 * </pre>
 *
 * <p>The timer thread packs messages under their partition's lock. Any thread unpacks them.
 */
@NullMarked
package io.blipmq.core.packed;

import org.jspecify.annotations.NullMarked;
