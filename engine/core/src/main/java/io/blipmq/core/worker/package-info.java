/**
 * Rules for what one worker may hold, beyond its credit.
 *
 * <pre>
 *   Worker       the consumers that die together
 *   Isolation    runs a message alone if it may have killed a worker
 *   Pace         keeps a slow consumer from hoarding its group's work
 * </pre>
 *
 * <p>The subscription's admission step asks these classes before each delivery, under its lock. A
 * {@code Worker} spans subscriptions, and has its own lock.
 */
@NullMarked
package io.blipmq.core.worker;

import org.jspecify.annotations.NullMarked;
