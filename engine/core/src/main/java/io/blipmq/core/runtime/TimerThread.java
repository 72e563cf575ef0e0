package io.blipmq.core.runtime;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.port.Heartbeat;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The thread that advances a {@link TimerWheel}; it starts with the first timeout, sleeps until the
 * next is due, and is a daemon. Any thread may call it.
 */
public final class TimerThread implements AutoCloseable {
  private final LongSupplier nanos;
  private final TimerWheel wheel;
  private final AtomicBoolean started = new AtomicBoolean();
  private volatile @Nullable Thread thread;
  private volatile boolean closed;

  /**
   * Creates the thread without starting it; a manual one never starts, and a test advances its
   * wheel.
   */
  public TimerThread(LongSupplier nanos, boolean manual) {
    this.closed = manual;
    this.nanos = nanos;
    this.wheel = new TimerWheel(nanos.getAsLong(), this::wake);
  }

  public TimerWheel wheel() {
    return wheel;
  }

  /** Returns the heartbeat, which is idle unless a timeout is firing. */
  public Heartbeat heartbeat() {
    return wheel.heartbeat;
  }

  /** Sets who is told if the thread fails, or a timeout runs out of memory. */
  public void whenFailed(Consumer<Supervisor.Failure> listener) {
    wheel.owner = listener;
  }

  /** Ends the thread; timeouts that are left do not fire. */
  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
  }

  private void wake() {
    if (!closed && started.compareAndSet(false, true)) {
      start();
    }
    LockSupport.unpark(thread);
  }

  private void start() {
    try {
      Runnable loop = this::run;
      Thread created =
          Supervisor.essential(
              "blipmq-timer",
              () -> Supervisor.outlastShortage(loop),
              failure -> wheel.owner.accept(failure));
      thread = created;
      created.start();
    } catch (OutOfMemoryError noThread) {
      started.set(false);
      throw noThread;
    }
  }

  private void run() {
    while (!closed) {
      wheel.advance(nanos.getAsLong());
      long next = wheel.nextNanos();
      // A callback may have set the interrupt flag, which would end every wait at once.
      Thread.interrupted();
      if (next == Long.MAX_VALUE) {
        LockSupport.park(this);
      } else {
        LockSupport.parkNanos(this, next - nanos.getAsLong());
      }
    }
  }
}
