package io.blipmq.api;

import io.blipmq.api.internal.UncaughtExceptions;
import java.util.function.BiConsumer;

/**
 * Options that control how deliveries are passed to a {@link DeliveryListener}.
 *
 * @param concurrency the maximum number of concurrent calls to the listener, at least 1
 * @param order which deliveries must be handled sequentially
 * @param onFailure receives each exception that the listener throws; called on the listener's
 *     thread
 */
public record ListenOptions(
    int concurrency, Order order, BiConsumer<? super Delivery, ? super Throwable> onFailure) {

  private static final BiConsumer<Delivery, Throwable> UNCAUGHT = ListenOptions::report;

  /** Determines which deliveries are handled sequentially. */
  public enum Order {
    /** No ordering: deliveries are started in order, but may overtake one another. */
    NONE,
    /**
     * Deliveries with the same key are handled in order. This holds even after a failure: later
     * messages wait until the failed one succeeds or becomes a dead letter.
     */
    KEY,
    /**
     * Deliveries from the same partition are handled in order. In a group, a failed message is
     * retried after the messages that follow it.
     */
    PARTITION
  }

  public ListenOptions {
    if (concurrency < 1) {
      throw new BlipException.InvalidRequest("concurrency is " + concurrency + "; use 1 or more");
    }
  }

  /**
   * Returns options for handling one delivery at a time. Exceptions from the listener go to the
   * thread's uncaught exception handler, which prints them by default.
   */
  public static ListenOptions inTurn() {
    return new ListenOptions(1, Order.NONE, UNCAUGHT);
  }

  /**
   * Returns options for the given number of concurrent calls, with {@link Order#KEY} ordering.
   * Exceptions are reported as for {@link #inTurn}.
   */
  public static ListenOptions concurrent(int calls) {
    return inTurn().withConcurrency(calls).withOrder(Order.KEY);
  }

  /** Sets the maximum number of concurrent calls to the listener. Must be at least 1. */
  public ListenOptions withConcurrency(int calls) {
    return new ListenOptions(calls, order, onFailure);
  }

  /** Sets which deliveries must be handled sequentially. */
  public ListenOptions withOrder(Order kept) {
    return new ListenOptions(concurrency, kept, onFailure);
  }

  /** Sets the callback that receives exceptions thrown by the listener. */
  public ListenOptions withFailures(BiConsumer<? super Delivery, ? super Throwable> told) {
    return new ListenOptions(concurrency, order, told);
  }

  private static void report(Delivery ignored, Throwable thrown) {
    UncaughtExceptions.report(thrown);
  }
}
