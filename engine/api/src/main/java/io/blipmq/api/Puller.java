package io.blipmq.api;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Receives deliveries from a consumer one at a time, and only while the subclass {@link #wants}
 * one.
 *
 * <p>{@link #pull} only marks work. The caller that finds the loop idle schedules it, and the loop
 * runs until no mark is left. So only one loop runs at a time, each round sees the writes of the
 * previous one, and no call is lost or recurses. Methods run in the loop unless they say otherwise.
 */
abstract class Puller {
  /** How long the loop works through a backlog before it lets other work use its thread. */
  private static final long RUN_NANOS = 10_000_000;

  private enum State {
    IDLE,
    RUNNING,
    MARKED
  }

  final Consumer consumer;
  private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
  private volatile boolean stopped;
  private @Nullable CompletableFuture<Delivery> asked;
  private long runBeganNanos = System.nanoTime();
  private boolean over;

  Puller(Consumer consumer) {
    this.consumer = consumer;
  }

  /** Returns whether another delivery is wanted now. Call {@link #pull} when that changes. */
  abstract boolean wants();

  /** Handles a requested delivery. Called at most once more after {@link #stop}. */
  abstract void got(Delivery delivery);

  /** Called last: with the consumer's end or an exception, or with null after {@link #stop}. */
  abstract void ended(@Nullable Throwable reason);

  /** Lets other work use this thread; returns true if another task will continue the loop. */
  boolean yieldThread() {
    return false;
  }

  /** Has a thread call {@link #loop}. Called outside the loop. */
  void schedule() {
    loop();
  }

  /** Returns a delivery that needs no future, if there is one. */
  @Nullable Delivery takeDirectly() {
    return null;
  }

  /** Returns whether to stop waiting for the consumer, and call {@link #takeDirectly} again. */
  boolean hasOwnDelivery() {
    return false;
  }

  /** Runs the loop, or makes the running loop check again. Any thread. */
  final void pull() {
    if (state.getAndSet(State.MARKED) == State.IDLE) {
      schedule();
    }
  }

  /** Stops receiving. Any thread. */
  final void stop() {
    stopped = true;
    pull();
  }

  /** Returns whether {@link #stop} was called. Any thread. */
  final boolean isStopped() {
    return stopped;
  }

  final void loop() {
    assert state.get() != State.IDLE : "only the thread that was scheduled may run the loop";
    do {
      state.set(State.RUNNING);
      try {
        while (!over && collect() && wants()) {
          if (System.nanoTime() - runBeganNanos >= RUN_NANOS) {
            if (yieldThread()) {
              return;
            }
            runBeganNanos = System.nanoTime();
          }
          ask();
        }
      } catch (RuntimeException | Error e) {
        end(e instanceof CompletionException && e.getCause() != null ? e.getCause() : e);
      }
    } while (!state.compareAndSet(State.RUNNING, State.IDLE));
  }

  /** Continues the loop after {@link #yieldThread} has returned true. */
  final void resume() {
    runBeganNanos = System.nanoTime();
    loop();
  }

  /** Finishes the receive that had to wait, if any; returns whether another one may begin. */
  private boolean collect() {
    CompletableFuture<Delivery> next = asked;
    if (next != null) {
      boolean canceled = (stopped || hasOwnDelivery()) && next.cancel(false);
      if (!next.isDone()) {
        return false;
      }
      asked = null;
      runBeganNanos = System.nanoTime();
      if (!canceled) {
        got(next.join());
      }
    }
    if (stopped) {
      end(null);
    }
    return !over;
  }

  private void ask() {
    Delivery direct = stopped ? null : takeDirectly();
    if (direct != null) {
      got(direct);
    } else if (!stopped) {
      CompletableFuture<Delivery> next = consumer.receiveAsync();
      if (next.isDone()) {
        got(next.join());
      } else {
        asked = next;
        var ignored = next.whenComplete((delivery, failure) -> pull());
      }
    }
  }

  private void end(@Nullable Throwable reason) {
    if (!over) {
      over = true;
      ended(reason);
    }
  }
}
