package io.blipmq.core.search;

import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.ObjLongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A set of lookups, each of which is reported once. It holds no thread and no result. Any thread.
 *
 * <p>A waiter is <em>signaled</em> when it is added, and whenever its answer may have changed.
 * {@link #poll} clears the signal before it reads the answer, and a job's position is registered
 * before its state is read, so no change is missed.
 */
public final class Watch extends Timeout {
  static final long BYTES = 384;
  private static final long IDLE_MILLIS = 60_000;

  private final Waiters all;
  private final String owner;
  private final Waiters.@Nullable Name name;

  /** A tree, because a hash table would keep its size after its waiters have left. */
  private final Map<String, Waiter> pending = new TreeMap<>();

  private Set<Waiter> signaled = new LinkedHashSet<>(2);
  private final List<Runnable> listeners = new ArrayList<>(1);
  private int users;
  private boolean used;
  private boolean closed;

  /** Answers lookups with one caller's permissions. */
  @FunctionalInterface
  public interface Resolver {
    /**
     * Returns nothing if no message has the key. Passes a job's position to {@code located} first.
     */
    Optional<LookupResult> resolve(
        Lookup lookup, Searched searched, ObjLongConsumer<Partition> located);
  }

  Watch(Waiters all, String owner, Waiters.@Nullable Name name) {
    this.all = all;
    this.owner = owner;
    this.name = name;
  }

  Watch retain() {
    users++;
    all.cancel(this);
    return this;
  }

  /**
   * Removes and then adds lookups, by the references that the caller has chosen.
   *
   * @return whether this is the first change of the watch
   * @throws io.blipmq.api.BlipException.QueueFull if there is no memory; nothing is added then
   */
  public boolean change(List<String> removed, Map<String, Lookup> added) {
    synchronized (all) {
      removed.forEach(this::remove);
      List<Waiter> waiters = new ArrayList<>();
      long more = 0;
      for (Map.Entry<String, Lookup> one : added.entrySet()) {
        Waiter replaced = pending.get(one.getKey());
        waiters.add(new Waiter(this, one.getKey(), one.getValue()));
        more += waiters.getLast().bytes() - (replaced == null ? 0 : replaced.bytes());
      }
      all.charge(owner, more);
      for (Waiter waiter : waiters) {
        all.add(waiter);
        Waiter replaced = pending.put(waiter.ref, waiter);
        if (replaced != null) {
          unlink(replaced);
        }
        signal(waiter);
      }
      boolean first = !used;
      used = true;
      return first;
    }
  }

  /** Adds a listener that runs, on any thread, when a poll may find more. It must not block. */
  public void listen(Runnable listener) {
    synchronized (all) {
      listeners.add(listener);
    }
  }

  /** Ends one use of the watch, and removes the listener if it was added. */
  public void release(Runnable listener) {
    synchronized (all) {
      listeners.remove(listener);
      if (--users > 0) {
        if (isSignaled()) {
          listeners.forEach(Runnable::run);
        }
      } else if (name == null) {
        fire();
      } else {
        all.schedule(this, IDLE_MILLIS);
      }
    }
  }

  /** Returns the number of lookups that have not been reported. */
  public int size() {
    synchronized (all) {
      return pending.size();
    }
  }

  /** Returns whether a poll may find something. Check it after each poll, before waiting. */
  public boolean isSignaled() {
    synchronized (all) {
      return !signaled.isEmpty();
    }
  }

  /**
   * Reports and removes the lookups that are ready. May wait for the log.
   *
   * @param storing returns the name of the topic that stores a lookup's topic now
   * @param sink receives a reference and its result, and returns whether it has room for more
   */
  public void poll(
      Resolver resolver, UnaryOperator<String> storing, BiPredicate<String, LookupResult> sink) {
    for (int left = size(); left > 0; left--) {
      Waiter waiter = nextSignaled();
      if (waiter == null) {
        return;
      }
      Optional<LookupResult> result;
      try {
        observe(waiter, storing);
        result =
            resolver.resolve(
                waiter.lookup,
                waiter.searched,
                (partition, offset) -> move(waiter, partition, offset));
      } catch (RuntimeException e) {
        signal(waiter);
        throw e;
      }
      if (result.isPresent()
          && complete(waiter, result.get())
          && !sink.test(waiter.ref, result.get())) {
        return;
      }
    }
  }

  /** Asks again after each transfer, because a change in between has signaled nobody. */
  private void observe(Waiter waiter, UnaryOperator<String> storing) {
    while (true) {
      String topic = storing.apply(waiter.lookup.topic());
      synchronized (all) {
        if (!isPending(waiter) || topic.equals(waiter.topic)) {
          return;
        }
        all.transfer(waiter, topic);
      }
    }
  }

  private @Nullable Waiter nextSignaled() {
    synchronized (all) {
      Waiter first = signaled.isEmpty() ? null : signaled.iterator().next();
      if (first != null) {
        clearSignal(first);
      }
      return first;
    }
  }

  private void clearSignal(Waiter waiter) {
    if (signaled.remove(waiter) && signaled.isEmpty()) {
      signaled = new LinkedHashSet<>(2); // frees a table that has grown
    }
  }

  private void move(Waiter waiter, Partition partition, long offset) {
    synchronized (all) {
      if (isPending(waiter)) {
        all.topic(waiter).move(waiter, new TopicWaiters.Position(partition.index(), offset));
      }
    }
  }

  private boolean complete(Waiter waiter, LookupResult result) {
    synchronized (all) {
      if (!isPending(waiter)) {
        return false;
      }
      if (result instanceof LookupResult.Status job && !job.status().state().hasEnded()) {
        all.recheck(waiter, job.status());
        return false;
      }
      remove(waiter.ref);
      return true;
    }
  }

  void signal(Waiter waiter) {
    synchronized (all) {
      if (isPending(waiter) && signaled.add(waiter) && signaled.size() == 1) {
        listeners.forEach(Runnable::run);
      }
    }
  }

  private boolean isPending(Waiter waiter) {
    return waiter.equals(pending.get(waiter.ref));
  }

  private void remove(String ref) {
    Waiter waiter = pending.remove(ref);
    if (waiter != null) {
      unlink(waiter);
      all.charge(owner, -waiter.bytes());
    }
  }

  private void unlink(Waiter waiter) {
    clearSignal(waiter);
    all.remove(waiter);
  }

  /** Closes the watch unless it is in use. */
  @Override
  protected void fire() {
    synchronized (all) {
      if (users == 0 && !closed) {
        closed = true;
        List.copyOf(pending.keySet()).forEach(this::remove);
        all.closed(owner, name);
      }
    }
  }
}
