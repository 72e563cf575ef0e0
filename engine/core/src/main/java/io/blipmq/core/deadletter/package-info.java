/**
 * The format of dead letters: the names of their topics, their headers, and the message that a
 * resend makes of one. This package has no state.
 *
 * <p>A subscription decides when a message becomes a dead letter, and {@code admin} resends it.
 */
@NullMarked
package io.blipmq.core.deadletter;

import org.jspecify.annotations.NullMarked;
