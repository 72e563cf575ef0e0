/**
 * Waiting messages as positions. A message that waits long for a retry or for its key leaves its
 * payload in the journal, and is read again when it can be delivered.
 *
 * <pre>
 *   OffsetSet        all positions of a cursor
 *   RetrySchedule    those that wait for a time ──due──┐
 *                                                      ├──▶ PositionReader ◀── MessageLog
 *   OffsetRuns       those behind one key ──key free───┘
 * </pre>
 *
 * <p>{@code DeliveryRate} tells when a group's rate limit allows the next delivery.
 *
 * <p>A subscription calls these classes under its lock. Counting the positions, or finding the next
 * one, never visits the others.
 */
@NullMarked
package io.blipmq.core.waiting;

import org.jspecify.annotations.NullMarked;
