package io.blipmq.api;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Receives deliveries from a consumer one at a time, and only while the subclass {@link #wants}
 * one.
 *
 * <p>{@code work} counts the calls of {@link #pull} since the loop was last idle. The caller that
 * raises it from 0 to 1 submits the loop to the executor, and the loop runs until it has brought
 * the count back to 0. So only one loop runs at a time, each round sees the writes of the previous
 * one, and no call is lost or recurses. Everything except {@link #pull} and {@link #stop} runs in
 * the loop.
 */
abstract class Puller {
  private final Consumer consumer;
  private final Executor executor;
  private final AtomicInteger work = new AtomicInteger();
  private volatile boolean stopped;
  private @Nullable CompletableFuture<Delivery> asked;
  private boolean over;

  Puller(Consumer consumer, Executor executor) {
    this.consumer = consumer;
    this.executor = executor;
  }

  /** Returns whether another delivery is wanted now. Call {@link #pull} when that changes. */
  abstract boolean wants();

  /** Handles a requested delivery. Called at most once more after {@link #stop}. */
  abstract void got(Delivery delivery);

  /** Called when the consumer has ended. No other call follows. */
  abstract void ended(Throwable reason);

  /** Called when {@link #stop} has taken effect. No other call follows. */
  abstract void idle();

  /** Runs the loop, or makes the running loop check again. Any thread. */
  final void pull() {
    if (work.getAndIncrement() != 0) {
      return;
    }
    try {
      executor.execute(this::loop);
    } catch (RejectedExecutionException e) {
      // The executor has shut down. Unsettled deliveries return when the consumer closes.
      stopped = true;
      loop();
    }
  }

  /** Stops receiving. Any thread. */
  final void stop() {
    stopped = true;
    pull();
  }

  /** Returns whether {@link #stop} was called, or the executor rejected the loop. Any thread. */
  final boolean isStopped() {
    return stopped;
  }

  private void loop() {
    int seen = 1;
    do {
      while (step()) {}
      seen = work.addAndGet(-seen);
    } while (seen != 0);
  }

  /** Takes one step; returns false if there is nothing to do until the next {@link #pull}. */
  private boolean step() {
    if (over) {
      return false;
    }
    CompletableFuture<Delivery> next = asked;
    if (stopped && (next == null || next.cancel(false) || next.isCancelled())) {
      over = true;
      idle();
      return false;
    }
    if (next == null) {
      return wants() && ask();
    }
    if (!next.isDone()) {
      return false;
    }
    asked = null;
    Delivery delivery;
    try {
      delivery = next.join();
    } catch (CompletionException | CancellationException e) {
      over = true;
      ended(e.getCause() == null ? e : e.getCause());
      return false;
    }
    got(delivery);
    return true;
  }

  private boolean ask() {
    CompletableFuture<Delivery> next = consumer.receiveAsync();
    asked = next;
    if (next.isDone()) {
      return true;
    }
    var ignored = next.whenComplete((delivery, failure) -> pull());
    return false;
  }
}
