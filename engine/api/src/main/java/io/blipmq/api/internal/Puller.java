package io.blipmq.api.internal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Receives deliveries from a consumer one at a time, and only while the subclass {@link #wants}
 * one.
 *
 * <p>{@link #pull} only marks work. The caller that finds the loop idle schedules it, and the loop
 * runs until no mark is left. So only one loop runs at a time, each round sees the writes of the
 * previous one, and no call is lost or recurses. Methods run in the loop unless they say otherwise.
 *
 * @param <D> the API's delivery, which this package must not import
 */
public abstract class Puller<D> {
  /** How long the loop works through a backlog before it lets other work use its thread. */
  private static final long RUN_NANOS = 10_000_000;

  /** A run with this many deliveries has a quick handler, and then reads the clock less often. */
  private static final int QUICK_RUN = 1_024;

  private enum State {
    IDLE,
    RUNNING,
    MARKED
  }

  private final Supplier<CompletableFuture<D>> source;
  private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
  private volatile boolean stopped;
  private volatile @Nullable CompletableFuture<D> asked;
  private long runBeganNanos = System.nanoTime();
  private int runLength;
  private boolean over;

  /** The thread that is in the loop. Others only compare it with themselves. */
  private @Nullable Thread looping;

  /**
   * Odd from the start of a receive until its delivery is {@link #current}. Release stores are
   * enough: a thread that misses the delivery in the consumer has taken the consumer's lock since.
   */
  private final AtomicLong receives = new AtomicLong();

  /** The argument of the running call of {@link #got}. */
  private final AtomicReference<@Nullable D> current = new AtomicReference<>();

  /** Creates a puller that receives with a consumer's {@code receiveAsync}. */
  protected Puller(Supplier<CompletableFuture<D>> source) {
    this.source = source;
  }

  /** Returns whether another delivery is wanted now. Call {@link #pull} when that changes. */
  protected abstract boolean wants();

  /** Handles a requested delivery. Called at most once more after {@link #stop}. */
  protected abstract void got(D delivery);

  /** Called last: with the consumer's end or an exception, or with null after {@link #stop}. */
  protected abstract void ended(@Nullable Throwable reason);

  /** Lets other work use this thread; returns true if another task will continue the loop. */
  protected boolean yieldThread() {
    return false;
  }

  /** Has a thread call {@link #loop}. Called outside the loop. */
  protected void schedule() {
    loop();
  }

  /** Returns a delivery that needs no future, if there is one. */
  protected @Nullable D takeDirectly() {
    return null;
  }

  /** Returns whether {@link #takeDirectly} has a delivery, so that the loop must not wait. */
  protected boolean hasOwn() {
    return false;
  }

  /** Runs the loop, or makes the running loop check again. Any thread. */
  public final void pull() {
    if (state.getAndSet(State.MARKED) == State.IDLE) {
      schedule();
    }
  }

  /** Stops receiving. Any thread. */
  public final void stop() {
    stopped = true;
    pull();
  }

  /** Returns whether {@link #stop} was called. Any thread. */
  public final boolean isStopped() {
    return stopped;
  }

  /** Returns whether the current thread is in the loop. Any thread. */
  public final boolean isInLoop() {
    return Thread.currentThread().equals(looping);
  }

  /** Returns whether it has a matching delivery that is not finished. Any thread. */
  public boolean holds(Predicate<D> matching) {
    D delivery = current.get();
    return delivery != null && matching.test(delivery);
  }

  /** Returns whether it has asked for a delivery, and the consumer has none. Any thread. */
  public final boolean isWaiting() {
    CompletableFuture<D> next = asked;
    return next instanceof WorkTracker.Receiver receiver
        ? receiver.isWaiting()
        : next != null && !next.isDone();
  }

  /**
   * Returns a condition that is true once {@link #holds} knows of every delivery that has left the
   * consumer so far. Any thread.
   */
  public final BooleanSupplier receiveBarrier() {
    long seen = receives.get();
    return () -> seen % 2 == 0 || receives.get() != seen || isWaiting();
  }

  /** Runs the loop on the thread that {@link #schedule} has chosen. */
  public final void loop() {
    assert state.get() != State.IDLE : "only the thread that was scheduled may run the loop";
    do {
      state.set(State.RUNNING);
      looping = Thread.currentThread();
      try {
        while (!over && collect() && wants()) {
          if ((++runLength < QUICK_RUN || runLength % 8 == 0)
              && System.nanoTime() - runBeganNanos >= RUN_NANOS) {
            looping = null;
            if (yieldThread()) {
              return;
            }
            looping = Thread.currentThread();
            beginRun();
          }
          ask();
        }
      } catch (RuntimeException | Error e) {
        end(e instanceof CompletionException && e.getCause() != null ? e.getCause() : e);
      }
      looping = null;
    } while (!state.compareAndSet(State.RUNNING, State.IDLE));
  }

  /** Continues the loop after {@link #yieldThread} has returned true. */
  public final void resume() {
    beginRun();
    loop();
  }

  private void beginRun() {
    runBeganNanos = System.nanoTime();
    runLength = 0;
  }

  /** Finishes the receive that had to wait, if any; returns whether another one may begin. */
  private boolean collect() {
    CompletableFuture<D> next = asked;
    if (next != null) {
      boolean canceled = (stopped || hasOwn()) && next.cancel(false);
      if (!next.isDone()) {
        return false;
      }
      asked = null;
      beginRun();
      if (!canceled) {
        received(next.join());
      }
    }
    if (stopped) {
      end(null);
    }
    return !over;
  }

  private void ask() {
    receives.setRelease(receives.getPlain() | 1);
    D direct = stopped ? null : takeDirectly();
    if (direct != null) {
      received(direct);
    } else if (!stopped) {
      CompletableFuture<D> next = source.get();
      if (next.isDone()) {
        received(next.join());
      } else {
        asked = next;
        var ignored = next.whenComplete((delivery, failure) -> pull());
      }
    }
  }

  private void received(D delivery) {
    current.setRelease(delivery);
    receives.setRelease(receives.getPlain() + 1);
    got(delivery);
    current.setRelease(null);
  }

  private void end(@Nullable Throwable reason) {
    if (!over) {
      over = true;
      ended(reason);
    }
  }
}
