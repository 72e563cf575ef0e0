package io.blipmq.api.internal;

import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One thread that runs handlers in place of a broker's thread, its owner. The owner waits for them,
 * so they keep their order with its confirmations and callbacks. It goes on as soon as a handler
 * waits for something that the owner may have to bring. Only those two threads use an instance.
 */
public final class Relay extends ThreadPoolExecutor {
  private static final long MAX_WAIT_NANOS = 5_000_000_000L;
  private static final long MIN_PAUSE_NANOS = 50_000;
  private static final List<String> OWN_PACKAGES =
      List.of("io.blipmq.", "io.netty.", "java.", "jdk.", "sun.");

  private final Thread owner = Thread.currentThread();
  private final AtomicInteger unfinished = new AtomicInteger();
  private volatile @Nullable Thread running;

  /** Whether the owner has stopped waiting since this relay was last idle. Only for the owner. */
  private boolean behind;

  Relay() {
    super(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
  }

  @Override
  public void execute(Runnable task) {
    if (unfinished.getAndIncrement() == 0) {
      behind = false;
    }
    super.execute(task);
  }

  @Override
  protected void beforeExecute(Thread thread, Runnable task) {
    running = thread;
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
    running = null;
    if (unfinished.decrementAndGet() == 0) {
      LockSupport.unpark(owner);
    }
  }

  /** Waits for the handlers if the current thread is the owner. */
  public void awaitHandlers() {
    if (!owner.equals(Thread.currentThread()) || behind) {
      return;
    }
    long beganNanos = System.nanoTime();
    for (long waitedNanos = 0; !behind && unfinished.get() > 0; ) {
      LockSupport.parkNanos(this, Math.max(MIN_PAUSE_NANOS, waitedNanos / 4));
      waitedNanos = System.nanoTime() - beganNanos;
      behind = waitedNanos >= MAX_WAIT_NANOS || owner.isInterrupted() || handlerWaits();
    }
    // The wait may have used up a wake-up that was meant for the owner's own loop.
    LockSupport.unpark(owner);
  }

  /** A lock counts only if the owner may hold it. */
  private boolean handlerWaits() {
    Thread thread = running;
    if (thread == null) {
      return false;
    }
    Object blocker = LockSupport.getBlocker(thread);
    if (blocker != null) {
      return !blocker.getClass().getName().startsWith("java.util.concurrent.locks.Reentrant")
          || isInProgram();
    }
    Thread.State state = thread.getState();
    return state == Thread.State.BLOCKED
        ? isInProgram()
        : state == Thread.State.WAITING && LockSupport.getBlocker(thread) == null;
  }

  /** Returns whether the current thread is within a program's callback, which may hold locks. */
  private static boolean isInProgram() {
    return StackWalker.getInstance()
        .walk(calls ->
            calls
                .map(StackWalker.StackFrame::getClassName)
                .anyMatch(name -> OWN_PACKAGES.stream().noneMatch(name::startsWith)));
  }
}
