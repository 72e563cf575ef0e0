package io.blipmq.api;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A running listener, as returned by {@link Consumer#onMessage} and {@link Consumer#listen}. It
 * runs until it is closed or its consumer ends. Instances are thread-safe.
 *
 * <p>The listener takes only as many deliveries as it can handle concurrently, plus up to 64 that
 * wait behind an earlier delivery with the same key or partition. A retry never runs beside an
 * earlier attempt of its message in the same listener.
 *
 * <p>If the executor refuses a call or drops it in {@code shutdownNow}, the listener returns its
 * deliveries and ends. A refusal within a second of the end of a call is retried first, because
 * that call may still occupy its thread.
 *
 * <p>An executor that runs a task on its caller may run the listener on a publisher's thread. An
 * event loop or the journal's thread passes such a call to another thread, and does not wait.
 */
public abstract class Listening implements AutoCloseable {
  /** For implementations of {@link Consumer}. */
  protected Listening() {}

  /**
   * Returns a future that completes when the listener has stopped and its last call has returned.
   * It completes normally if this listener, its consumer or the broker was closed. Otherwise it
   * fails with the cause, such as {@link BlipException.TopicNotFound} if the topic was deleted.
   *
   * <p>That cause is also logged, on standard error if there is no logger. A lost connection or a
   * refused key goes to the uncaught exception handler too, unless this method has been called or
   * {@link ListenOptions#withFailures} is set.
   */
  public abstract CompletableFuture<Void> ended();

  /**
   * Waits until the listener has handled the current value of every topic, so that a copy of the
   * {@linkplain SubscribeOptions#withRetained retained values} is complete. A call that throws does
   * not count. Once this method has returned, it always returns at once.
   *
   * @throws BlipException.TimedOut if the timeout elapses first; the listener keeps running
   * @throws BlipException.InvalidRequest if the consumer has not asked for retained values
   * @throws BlipException if the listener ends first
   */
  public abstract void awaitRetained(Duration timeout) throws InterruptedException;

  /**
   * Waits until this listener has finished its backlog: the subscription has none of the messages
   * left that were visible when this method began, and this listener's calls for them have
   * returned. The listener keeps running. Wait for your asynchronous publishes first.
   *
   * <p>A message that awaits a retry is still left, as is one that another member of the group has
   * not settled. A dropped message or a dead letter is not. This method does not wait for
   * {@linkplain #awaitRetained retained values}, for delayed messages that are not due, or for the
   * QoS 0 calls of other listeners. With your own implementation of {@link Consumer}, whose buffer
   * it cannot see, it also waits until the listener runs out of messages.
   *
   * @param timeout the longest wait, even if the broker is unreachable. It must leave time to ask
   *     the broker, so zero always returns false.
   * @return true if the backlog is finished; false if the timeout elapses or the listener ends
   *     first
   * @throws IllegalStateException if called from this listener's handler, or on a broker's thread
   */
  public abstract boolean drain(Duration timeout) throws InterruptedException;

  /**
   * Stops this listener and closes its consumer, without waiting. Any thread may call it, such as
   * the event thread of a user interface, or the handler. Calling it again has no effect.
   *
   * <p>The backlog is discarded unless a group keeps it. Calls that wait in the executor are
   * skipped. A running call continues, but can no longer acknowledge its message, so a group gets
   * that message again. The consumer's other listeners end too.
   */
  public abstract void unsubscribe();

  /**
   * Finishes the backlog that closing would destroy, stops taking deliveries, and waits for the
   * running calls. Closing again has no effect.
   *
   * <p>That backlog belongs to a subscriber without a group, or to a group of an embedded broker
   * without a journal. This method does not wait for later messages, for the backlog of any other
   * group, or for a consumer that has chosen an earlier position. To discard the backlog, call
   * {@link #unsubscribe} instead.
   *
   * <p>It gives up, and logs {@code close_gave_up}, if the handler finishes no message for 30
   * seconds, or if no call runs for five. To wait for a longer call, then wait for {@link #ended}.
   * It does not wait in the listener's own handler, on a broker's thread, or once the calling
   * thread is interrupted, whose interrupt status stays set.
   *
   * <p>The consumer stays open, so close it afterward. Only a listener from {@link
   * BlipMQ#subscribe(String, DeliveryListener)} and its overload closes its consumer itself.
   */
  @Override
  public abstract void close();
}
