package io.blipmq.core.runtime;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an embedding program's code from running under the registry's lock or a consumer's. The
 * engine may signal a consumer or confirm a publish while its caller holds one of those. Any
 * thread.
 */
public final class Callbacks {
  private static final ThreadLocal<@Nullable Collection<Runnable>> DEFERRED = new ThreadLocal<>();

  private Callbacks() {}

  /** Runs a callback now, unless this thread is deferring callbacks. */
  public static void run(Runnable callback) {
    Collection<Runnable> deferred = DEFERRED.get();
    if (deferred == null) {
      callback.run();
    } else {
      deferred.add(callback);
    }
  }

  /** Collects this thread's callbacks from now on; returns the argument that undoes this call. */
  public static @Nullable Collection<Runnable> deferTo(@Nullable Collection<Runnable> deferred) {
    Collection<Runnable> outer = DEFERRED.get();
    DEFERRED.set(deferred);
    return outer;
  }

  /** Runs an action, releases a lock that the caller holds, and runs the action's callbacks. */
  public static <T extends @Nullable Object> T unlockAfter(Lock held, Supplier<T> action) {
    List<Runnable> deferred;
    Collection<Runnable> outer;
    try {
      deferred = new ArrayList<>();
      outer = deferTo(deferred);
    } catch (OutOfMemoryError e) {
      held.unlock();
      throw e;
    }
    try {
      return action.get();
    } finally {
      deferTo(outer);
      held.unlock();
      deferred.forEach(Callbacks::run);
    }
  }
}
