package io.blipmq.cluster;

import io.blipmq.api.internal.Supervisor;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Real threads and the system's clocks. */
final class SystemThreads implements NodeThreads {
  @Override
  public void start(String name, Runnable body) {
    var ignored = Supervisor.startPlatformTask(name, body);
  }

  @Override
  public void startEssential(String name, Runnable body) {
    Supervisor.essential(name, body, failure -> {}).start();
  }

  @Override
  public void startDuty(String name, Runnable loop) {
    var ignored = Supervisor.start(name, Supervisor.duty(name, loop));
  }

  @Override
  public Monitor monitor() {
    return new SystemMonitor();
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public InstantSource wall() {
    return InstantSource.system();
  }

  /** Uses its own intrinsic lock. */
  private static final class SystemMonitor implements Monitor {
    /** How many threads wait. Guarded by this. */
    private int waiting;

    @Override
    public synchronized <T> T locked(Supplier<T> action) {
      return action.get();
    }

    @Override
    public synchronized void wake() {
      if (waiting > 0) {
        notifyAll();
      }
    }

    @Override
    public synchronized <T> Optional<T> await(Supplier<Optional<T>> attempt, long nanos) {
      long start = System.nanoTime();
      boolean interrupted = false;
      waiting++;
      try {
        while (true) {
          Optional<T> found = attempt.get();
          long left = nanos - (System.nanoTime() - start);
          if (found.isPresent() || left <= 0) {
            return found;
          }
          try {
            TimeUnit.NANOSECONDS.timedWait(this, Math.max(left, 1_000_000));
          } catch (InterruptedException e) {
            // Interrupts do not stop a node's threads; the flag is restored below.
            interrupted = true;
          }
        }
      } finally {
        waiting--;
        if (interrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }
  }
}
