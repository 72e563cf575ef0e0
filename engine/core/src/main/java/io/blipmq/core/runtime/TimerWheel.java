package io.blipmq.core.runtime;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.Heartbeat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A hashed wheel: {@value #SLOTS} lists, each for one millisecond in every {@value #SLOTS}. A
 * timeout fires in the first tick that lies wholly after its time, never early. Any thread.
 *
 * <p>Invariant: every scheduled timeout is in the slot of its tick, and its tick is later than
 * {@code current}. The advancing thread detaches the due timeouts under the lock and fires them
 * outside it, so a timeout may schedule and cancel others. A timeout that throws fires again a
 * second later, unless it has been scheduled meanwhile.
 */
public final class TimerWheel {

  private static final int SLOTS = 1_024;
  private static final long TICK_NANOS = 1_000_000;

  private static final long RETRY_NANOS = 1_000_000_000;

  /** Idle unless a timeout is firing. */
  final Heartbeat heartbeat = new Heartbeat();

  volatile Consumer<Supervisor.Failure> owner = failure -> {};

  private final Supervisor supervisor = new Supervisor("event=timer_failed");
  private final ReentrantLock lock = new ReentrantLock();
  private final @Nullable Timeout[] slots = new @Nullable Timeout[SLOTS];
  private final Comparator<Timeout> byTick = Comparator.comparingLong(this::tick);
  private final Runnable earlier;
  private long current;
  private long nextTick = Long.MAX_VALUE;
  private int size;

  /**
   * Creates a wheel at the given time.
   *
   * @param earlier called when a timeout was scheduled before all others, so that a thread that
   *     sleeps until {@link #nextNanos} can wake up
   */
  TimerWheel(long nowNanos, Runnable earlier) {
    this.current = nowNanos / TICK_NANOS;
    this.earlier = earlier;
  }

  /** Schedules a timeout, or moves it if it is scheduled already. */
  public void schedule(Timeout timeout, long atNanos) {
    boolean first;
    lock.lock();
    try {
      if (timeout.scheduled) {
        unlink(timeout);
      }
      timeout.tick = Math.max(Math.ceilDiv(atNanos, TICK_NANOS), current + 1);
      link(timeout);
      first = timeout.tick < nextTick;
      nextTick = Math.min(nextTick, timeout.tick);
    } finally {
      lock.unlock();
    }
    if (first) {
      earlier.run();
    }
  }

  public boolean isScheduled(Timeout timeout) {
    lock.lock();
    try {
      return timeout.scheduled;
    } finally {
      lock.unlock();
    }
  }

  /** Cancels a timeout; returns false if it was not scheduled, for example because it is firing. */
  public boolean cancel(Timeout timeout) {
    lock.lock();
    try {
      if (!timeout.scheduled) {
        return false;
      }
      unlink(timeout);
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Fires all timeouts that are due at this time, ordered by tick and then by scheduling order. */
  public void advance(long nowNanos) {
    List<Timeout> due = due(nowNanos / TICK_NANOS);
    // An iterator would need memory, and these timeouts have already left the wheel.
    for (int i = 0; i < due.size(); i++) {
      heartbeat.working();
      try {
        due.get(i).fire();
      } catch (Throwable e) {
        failed(due.get(i), e, nowNanos);
      }
    }
    heartbeat.idle();
  }

  private void failed(Timeout timeout, Throwable cause, long nowNanos) {
    lock.lock();
    try {
      if (!timeout.scheduled) {
        timeout.tick = Math.max((nowNanos + RETRY_NANOS) / TICK_NANOS, current + 1);
        link(timeout);
      }
    } finally {
      lock.unlock();
    }
    supervisor.failed(timeout.getClass(), cause);
    Blocking.survived(cause);
    if (!timeout.survivesShortage()) {
      checkShortage(cause);
    }
  }

  /** Tells the owner if a task has run out of memory in the middle of a change. */
  public void checkShortage(Throwable cause) {
    Supervisor.checkShortage(cause, owner);
  }

  /** The earliest time at which {@link #advance} may have work; {@code Long.MAX_VALUE} if never. */
  long nextNanos() {
    lock.lock();
    try {
      if (size == 0) {
        nextTick = Long.MAX_VALUE;
        return Long.MAX_VALUE;
      }
      for (long tick = current + 1; tick <= current + SLOTS; tick++) {
        if (slots[slot(tick)] != null) {
          nextTick = tick;
          return tick * TICK_NANOS;
        }
      }
      throw new AssertionError(size + " timeouts but every slot is empty");
    } finally {
      lock.unlock();
    }
  }

  /** Detaches the due timeouts. If it runs out of memory, the wheel is unchanged. */
  private List<Timeout> due(long now) {
    List<Timeout> due = new ArrayList<>();
    lock.lock();
    try {
      long last = Math.min(now, current + SLOTS);
      for (long tick = last; tick > current && size > 0; tick--) {
        for (Timeout timeout = slots[slot(tick)]; timeout != null; timeout = timeout.next) {
          if (timeout.tick <= now) {
            due.add(timeout);
          }
        }
      }
      // A slot lists its newest timeout first, and the sort is stable within a tick.
      Collections.reverse(due);
      due.sort(byTick);
      for (int i = 0; i < due.size(); i++) {
        unlink(due.get(i));
      }
      current = Math.max(current, now);
      nextTick = Long.MAX_VALUE;
    } finally {
      lock.unlock();
    }
    return due;
  }

  private long tick(Timeout timeout) {
    assert lock.isHeldByCurrentThread() : "another thread may move the timeout during a sort";
    return timeout.tick;
  }

  private void link(Timeout timeout) {
    int slot = slot(timeout.tick);
    Timeout head = slots[slot];
    timeout.next = head;
    timeout.previous = null;
    if (head != null) {
      head.previous = timeout;
    }
    slots[slot] = timeout;
    timeout.scheduled = true;
    size++;
  }

  private void unlink(Timeout timeout) {
    Timeout before = timeout.previous;
    Timeout after = timeout.next;
    if (before == null) {
      slots[slot(timeout.tick)] = after;
    } else {
      before.next = after;
    }
    if (after != null) {
      after.previous = before;
    }
    timeout.previous = null;
    timeout.next = null;
    timeout.scheduled = false;
    size--;
  }

  private static int slot(long tick) {
    return (int) (tick & (SLOTS - 1));
  }
}
