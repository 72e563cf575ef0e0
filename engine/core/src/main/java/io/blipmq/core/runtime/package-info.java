/**
 * Time and locking. One timer wheel serves everything that waits: retries, delays, ack deadlines,
 * publish deadlines and the engine's periodic maintenance. {@link
 * io.blipmq.core.runtime.EngineClock} is the wall clock beside it, and has the rule for jumps.
 *
 * <pre>
 *   topic, delivery ──────schedule──▶ TimerWheel ◀──advance── TimerThread (or a test, by hand)
 *                                        │ fire
 *                                        ▼
 *                                     Timeout
 * </pre>
 *
 * <p>Scheduling and cancelling take constant time and may be done by any thread; timeouts fire on
 * the thread that advances the wheel, outside its lock.
 *
 * <p>{@code DeferringLock} is the lock of a subscription. It runs calls to other components once it
 * is free. {@code Callbacks} does the same for a program's code and the locks around that one.
 * {@code Handles} gives classes ordered access to their own fields. {@code SortedBlocks} is a
 * compact sorted set.
 */
@NullMarked
package io.blipmq.core.runtime;

import org.jspecify.annotations.NullMarked;
