package io.blipmq.client;

import io.netty.channel.EventLoop;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** The client's clock and timers, so that a test can move time by hand. */
interface Timing {
  /** Monotonic nanoseconds. Any thread. */
  long nanoTime();

  /**
   * Runs a task on the event loop after a delay. Event loop only.
   *
   * @return an action that cancels the task if it has not run yet
   */
  Runnable after(EventLoop loop, long delayNanos, Runnable task);

  /** Runs a task on the event loop. Any thread. */
  default void execute(EventLoop loop, Runnable task) {
    loop.execute(task);
  }

  /** Returns the same clock, with each task wrapped by a guard. */
  default Timing guardedBy(UnaryOperator<Runnable> guard) {
    return new Timing() {
      @Override
      public long nanoTime() {
        return Timing.this.nanoTime();
      }

      @Override
      public Runnable after(EventLoop loop, long delayNanos, Runnable task) {
        return Timing.this.after(loop, delayNanos, guard.apply(task));
      }

      @Override
      public void execute(EventLoop loop, Runnable task) {
        loop.execute(guard.apply(task));
      }
    };
  }

  /** The real clock, and the event loop's own timers. */
  static Timing real() {
    return new Timing() {
      @Override
      public long nanoTime() {
        return System.nanoTime();
      }

      @Override
      public Runnable after(EventLoop loop, long delayNanos, Runnable task) {
        var timer = loop.schedule(task, Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
        return () -> timer.cancel(false);
      }
    };
  }
}
