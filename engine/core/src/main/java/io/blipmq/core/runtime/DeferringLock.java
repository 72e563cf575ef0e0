package io.blipmq.core.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A subscription's lock. Everything that runs under it goes through {@link #call}, so every change
 * is followed by the same final step.
 *
 * <p>Calls to other components are deferred with {@link #later}: the thread that held the lock
 * makes them once it is free. So no foreign code ever runs under it, and no two locks are taken in
 * two orders.
 *
 * <p>A thread that need not wait can {@link #leave} an action to the holder. It checks whether the
 * lock is free after it has left the action, and the holder checks for actions after it has
 * unlocked, so one of them finds it.
 *
 * <p>Publishers hand over the work of the overflow policy this way, because a consumer holds the
 * lock for a whole batch and waiting for it halves the throughput. A subscription can therefore
 * exceed its capacity while one batch is read, so nobody may hold the lock for long. Skipping the
 * policy when the lock is taken would never drop anything for a busy consumer, and spinning did not
 * help.
 */
public final class DeferringLock {
  private final ReentrantLock lock = new ReentrantLock();
  private final List<Runnable> later = new ArrayList<>();
  private final Queue<Runnable> left = new ConcurrentLinkedQueue<>();
  private final Runnable afterEach;
  private @Nullable Runnable beforeEach;

  /** Creates a lock that runs {@code afterEach} after every action, before unlocking. */
  public DeferringLock(Runnable afterEach) {
    this.afterEach = afterEach;
  }

  /** Sets the step with which each later holder begins. Requires the lock. */
  public void beforeEach(Runnable step) {
    assert isHeld();
    beforeEach = step;
  }

  private void begin() {
    if (beforeEach != null && isHeldOnce()) {
      beforeEach.run();
    }
  }

  /** Runs an action under the lock and returns its result; then makes the deferred calls. */
  public <T extends @Nullable Object> T call(Supplier<T> action) {
    lock.lock();
    try {
      begin();
      T result = action.get();
      afterEach.run();
      return result;
    } finally {
      if (lock.getHoldCount() > 1) {
        lock.unlock();
      } else {
        try {
          release();
        } finally {
          serveLeft();
        }
      }
    }
  }

  /** Like {@link #call}, without a result. */
  public void run(Runnable action) {
    call(() -> {
      action.run();
      return true;
    });
  }

  /**
   * Like {@link #run}, but never waits: if a thread holds the lock, that thread runs the action.
   */
  public void leave(Runnable action) {
    left.add(action);
    if (!lock.isHeldByCurrentThread()) {
      serveLeft();
    }
  }

  /** Makes a call once this thread no longer holds the lock; at once if it does not hold it. */
  public void later(Runnable call) {
    if (lock.isHeldByCurrentThread()) {
      later.add(call);
    } else {
      call.run();
    }
  }

  private void serveLeft() {
    while (!left.isEmpty() && lock.tryLock()) {
      try {
        serveNext();
      } catch (RuntimeException | Error e) {
        serveLeft();
        throw e;
      }
    }
  }

  private void serveNext() {
    try {
      begin();
      Runnable next = left.poll();
      if (next != null) {
        run(next);
      }
    } finally {
      release();
    }
  }

  private void release() {
    if (later.isEmpty()) {
      lock.unlock();
      return;
    }
    if (later.size() == 1) {
      Runnable only = later.removeLast();
      lock.unlock();
      only.run();
      return;
    }
    List<Runnable> due;
    try {
      due = List.copyOf(later);
      later.clear();
    } finally {
      lock.unlock();
    }
    runAll(due);
  }

  /** Makes every call, even if some throw: each may be the only signal that a consumer gets. */
  public static void runAll(List<Runnable> calls) {
    for (int i = 0; i < calls.size(); i++) {
      try {
        calls.get(i).run();
      } catch (RuntimeException | Error first) {
        for (Runnable rest : calls.subList(i + 1, calls.size())) {
          try {
            rest.run();
          } catch (RuntimeException | Error further) {
            if (!first.equals(further)) {
              first.addSuppressed(further);
            }
          }
        }
        throw first;
      }
    }
  }

  /** Whether the calling thread holds this lock, and not from within another action. */
  public boolean isHeldOnce() {
    return lock.getHoldCount() == 1;
  }

  /** Whether the calling thread holds this lock. */
  public boolean isHeld() {
    return lock.isHeldByCurrentThread();
  }
}
