package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The broker's one limit for memory. Any thread.
 *
 * <p>Messages leave it by themselves: they are consumed, or left to the log. Topics, subscriptions,
 * filters and sessions stay until somebody deletes them, and a restart needs the same memory for
 * them again. So this <em>state</em> may take only half of the limit.
 *
 * <p>Where messages have filled the limit, it gives way by an eighth for state and by a quarter for
 * consumers and what they have not settled: or nobody could come and consume.
 */
public final class MemoryBudget {
  /** What a text takes beside its characters. */
  private static final long TEXT_BYTES = 48;

  private static final long LEAST_FREE_BYTES = 8 << 10;

  private final long limit;
  private final AtomicLong used = new AtomicLong();
  private final AtomicLong state = new AtomicLong();
  private final AtomicLong stateRefusals = new AtomicLong();
  private volatile @Nullable Thread overdrawing;

  /** A budget of that many bytes. */
  public MemoryBudget(long limitBytes) {
    this.limit = limitBytes;
  }

  /** What a text takes at the most: a character has up to two bytes. */
  public static long textBytes(String text) {
    return TEXT_BYTES + 2L * text.length();
  }

  /** Takes bytes if they are there. */
  public boolean tryTake(long bytes) {
    if (used.addAndGet(bytes) <= limit) {
      return true;
    }
    used.addAndGet(-bytes);
    return false;
  }

  /** Takes bytes that exist already, even beyond the limit; a negative number gives them back. */
  public void take(long bytes) {
    used.addAndGet(bytes);
  }

  /**
   * Takes bytes of unsettled messages, even beyond the limit.
   *
   * @param held what the same subscription has taken so in a partition, these included
   * @return as {@link #isWithinShare}
   */
  public boolean takeShared(long bytes, long held) {
    return isWithinShare(held, used.addAndGet(bytes));
  }

  /**
   * Whether who holds so much of unsettled messages may take more: once memory is short, only as
   * long as it is less than a quarter of what is left. So whoever does not settle leaves room to
   * the others. Where messages fill the limit, a quarter more is there to consume them.
   */
  public boolean isWithinShare(long held) {
    return isWithinShare(held, used.get());
  }

  private boolean isWithinShare(long held, long usedNow) {
    return held <= 0 || !isShort(usedNow) || held < (limit + limit / 4 - usedNow) / 4;
  }

  /** Gives bytes back. */
  public void release(long bytes) {
    used.addAndGet(-bytes);
  }

  /**
   * Refuses new state that there is no room for; takes nothing.
   *
   * @param what it is, for the error
   * @throws BlipException.QueueFull if the share for state or the whole limit is used up
   */
  public void checkState(long bytes, String what) {
    boolean mayOverdraw = Thread.currentThread().equals(overdrawing);
    if (state.get() + bytes > (mayOverdraw ? overdraftBytes() : stateLimitBytes())) {
      stateRefusals.incrementAndGet();
      throw new BlipException.QueueFull(
          ("no memory for %s: it needs %d bytes, and topics, subscriptions and sessions"
                      + " use %d of")
                  .formatted(what, bytes, state.get())
              + " the %d allowed; delete some, or raise memory_limit_bytes"
                  .formatted(stateLimitBytes()));
    }
    check(bytes, what, limit + limit / 8);
  }

  /**
   * Refuses a consumer that there is no room for; takes nothing.
   *
   * @throws BlipException.QueueFull if there is none
   */
  public void checkConsumer(long bytes) {
    check(bytes, "another consumer", limit + limit / 4);
  }

  private void check(long bytes, String what, long most) {
    long now = used.get();
    if (now + bytes > most) {
      throw new BlipException.QueueFull(
          "no memory for %s: %d bytes are in use, and the limit is %d; consume more, or raise"
                  .formatted(what, now, limit)
              + " memory_limit_bytes");
    }
  }

  /** Takes bytes for state that exists already; a negative number gives them back. */
  public void takeState(long bytes) {
    state.addAndGet(bytes);
    used.addAndGet(bytes);
  }

  /** How short it is. */
  public MemoryPressure pressure() {
    return isShort(used.get()) ? MemoryPressure.HIGH : MemoryPressure.NONE;
  }

  private boolean isShort(long usedNow) {
    return usedNow > limit / 4 * 3;
  }

  public long usedBytes() {
    return used.get();
  }

  /** What topics, subscriptions and sessions take that somebody has to delete. */
  public long stateBytes() {
    return state.get();
  }

  /** The most that state may take. */
  public long stateLimitBytes() {
    return limit / 2;
  }

  /** The most that state may take for the sake of what frees state: an eighth more. */
  public long overdraftBytes() {
    return stateLimitBytes() / 8 * 9;
  }

  /** Adds state up to {@link #overdraftBytes}. One thread at a time: under the registry lock. */
  public <T> T overdraw(Supplier<T> add) {
    overdrawing = Thread.currentThread();
    try {
      return add.get();
    } finally {
      overdrawing = null;
    }
  }

  /** Whether state takes so much that topics should go before their time. */
  public boolean isStateShort() {
    return state.get() > stateLimitBytes() / 8 * 7;
  }

  /** Whether so little is left that a topic with a few readers may not fit. */
  public boolean isStateFull() {
    return stateLimitBytes() - state.get() < Math.max(stateLimitBytes() / 200, LEAST_FREE_BYTES);
  }

  /** How often {@link #checkState} has refused because the share for state was used up. */
  public long stateRefusals() {
    return stateRefusals.get();
  }

  public long limitBytes() {
    return limit;
  }
}
