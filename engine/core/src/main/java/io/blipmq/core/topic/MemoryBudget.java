package io.blipmq.core.topic;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The broker's memory limit, and the memory in use. Any thread.
 *
 * <p>Messages release their memory by themselves: they are consumed, or remain only in the log.
 * Topics, subscriptions, filters and sessions stay until they are deleted, and need the same memory
 * again after a restart. So this <em>state</em> may take only half of the limit.
 *
 * <p>When messages have filled the limit, state may exceed it by an eighth, and consumers with
 * their unsettled messages by a quarter. Otherwise no consumer could connect to drain them.
 *
 * <p>A small <em>reserve</em> is kept from whatever has grown. Above the limit, it admits messages
 * to partitions that hold next to none. Below the share for state, it admits sessions and
 * subscriptions when topics are refused.
 *
 * <p>The state of passive readers is only <em>borrowed</em>. It keeps no other state from being
 * added, and up to a sixteenth of the limit of it keeps no message out. When more is needed, the
 * registry ends such readers.
 *
 * <p>A journal may hold more state than its share, if it was written with a higher limit. The
 * broker then leaves a little room above that state for subscriptions, sessions and messages, so
 * that everything can be read and deleted. That room shrinks with the state.
 */
public final class MemoryBudget {
  /** The overhead of a string, in bytes. */
  private static final long TEXT_BYTES = 48;

  private static final long MIN_FREE_BYTES = 8 << 10;

  /** The reserve, as a fraction of the limit. */
  private static final int RESERVE_DIVISOR = 64;

  static final long MIN_BACKLOG_SHARE_BYTES = 512 << 10;
  private static final long MAX_BACKLOG_SHARE_BYTES = 64 << 20;

  /** Memory counts as full for this long after a message was refused. */
  private static final long FULL_NANOS = 60_000_000_000L;

  /** From this message size on, counting a message's holders is cheap compared to delivering it. */
  private static final int SHARED_BYTES = 16 << 10;

  /** How many readers hold each large message; messages are compared by identity. */
  private final Map<Message, Integer> holders = new ConcurrentHashMap<>();

  private final long configuredLimit;
  private final long retainedAllowance;

  /** The configured limit, or more while recovered state leaves no room below that. */
  private volatile long limit;

  /** If recovered state exceeded its share: the lowest size of the state since. Otherwise 0. */
  private volatile long recoveredState;

  private final AtomicLong retained = new AtomicLong();
  private final AtomicLong outcomes = new AtomicLong();
  private final AtomicLong used = new AtomicLong();
  private final AtomicLong state = new AtomicLong();
  private final MessageReserve reserve = new MessageReserve(this);
  private final AtomicLong borrowed = new AtomicLong();
  private final AtomicLong stateRefusals = new AtomicLong();
  private final AtomicLong messageRefusals = new AtomicLong();
  private final AtomicLong finalStateRefusals = new AtomicLong();
  private volatile boolean refusesState;
  private volatile @Nullable Thread retrying;
  private volatile long refusedNanos;
  private volatile @Nullable Thread overdrawing;

  /** Above this many bytes in use, a publisher helps to free memory. At most the limit. */
  private volatile long reliefMark;

  public MemoryBudget(long limitBytes) {
    this(limitBytes, 0);
  }

  /** Creates a budget. The allowance for retained messages does not count as state. */
  public MemoryBudget(long limitBytes, long retainedAllowanceBytes) {
    this.configuredLimit = limitBytes;
    this.limit = limitBytes;
    this.retainedAllowance = retainedAllowanceBytes;
    this.reliefMark = limitBytes / 4 * 3;
  }

  /** Notes that the log has been read; leaves room above state that exceeds its share. */
  public synchronized void recovered() {
    long now = state.get();
    recoveredState = now > stateLimitBytes() ? now : 0;
    limit = Math.max(configuredLimit, recoveredState + configuredLimit / 8);
    relieveAbove(0);
  }

  private synchronized void stateShrank() {
    if (state.get() < recoveredState) {
      recovered();
    }
  }

  /** Returns the most memory that a string can take: two bytes for each character. */
  public static long textBytes(String text) {
    return TEXT_BYTES + 2L * text.length();
  }

  /** Charges bytes if they fit within the limit. */
  public boolean tryTake(long bytes) {
    return tryTakeUpTo(bytes, ceilingBytes());
  }

  /** Charges bytes if no memory has to give way for them. */
  boolean tryTakeWithoutRelief(long bytes) {
    return tryTakeUpTo(bytes, reliefMark);
  }

  private boolean tryTakeUpTo(long bytes, long most) {
    if (used.addAndGet(bytes) <= most) {
      return true;
    }
    used.addAndGet(-bytes);
    return false;
  }

  /** Lets publishers pass undisturbed up to this use of memory, and while it is not short. */
  public void relieveAbove(long bytes) {
    long most = limit;
    reliefMark = Math.clamp(bytes, most / 4 * 3, most);
  }

  /** Returns the use of memory up to which {@link #tryTake} succeeds. */
  public long ceilingBytes() {
    return limit + Math.min(borrowed.get(), borrowedAllowance());
  }

  /** Returns the room that is kept from whatever has filled the memory. */
  public long reserveBytes() {
    return configuredLimit / RESERVE_DIVISOR;
  }

  MessageReserve reserve() {
    return reserve;
  }

  /** Releases the memory of a partition's messages, which refills the reserve. */
  void releaseMessages(long bytes) {
    release(bytes);
    reserve.refill(bytes);
  }

  /** Counts a publication that was refused for lack of memory. */
  void messageRefused(long nowNanos) {
    refusedNanos = nowNanos;
    messageRefusals.incrementAndGet();
  }

  /** Returns how many publications have been refused for lack of memory. */
  public long messageRefusals() {
    return messageRefusals.get();
  }

  /** Whether a message was refused within the last minute, and memory is still short. */
  public boolean refusesMessages(long nowNanos) {
    return messageRefusals.get() > 0 && nowNanos - refusedNanos < FULL_NANOS && isShort(used.get());
  }

  /** Returns how much of one partition's backlog a reader may keep in memory. */
  public long backlogShareBytes() {
    return Math.clamp(configuredLimit / 16, MIN_BACKLOG_SHARE_BYTES, MAX_BACKLOG_SHARE_BYTES);
  }

  /** Returns whether bytes fit within the limit and the quarter above it. */
  public boolean fitsMargin(long bytes) {
    return used.get() + bytes <= limit + limit / 4;
  }

  /** Like {@link #tryTake}, for work that must go on when messages have filled the limit. */
  boolean tryTakeMargin(long bytes) {
    return tryTakeUpTo(bytes, limit + limit / 4);
  }

  /**
   * Charges bytes that are already allocated, even beyond the limit; a negative number releases.
   */
  public void take(long bytes) {
    used.addAndGet(bytes);
  }

  /**
   * Charges a message that a reader holds, even beyond the limit. A large message is charged once,
   * however many readers hold it.
   */
  public void hold(Message message) {
    int bytes = message.memoryBytes();
    if (bytes < SHARED_BYTES || holders.merge(message, 1, Integer::sum) == 1) {
      used.addAndGet(bytes);
    }
  }

  /** Returns whether {@link #hold} charges a message only once for all of its holders. */
  public static boolean isChargedOnce(Message message) {
    return message.memoryBytes() >= SHARED_BYTES;
  }

  /** Undoes one {@link #hold}. */
  public void release(Message message) {
    int bytes = message.memoryBytes();
    if (bytes < SHARED_BYTES
        || holders.computeIfPresent(message, (key, count) -> count == 1 ? null : count - 1)
            == null) {
      used.addAndGet(-bytes);
    }
  }

  /**
   * Charges the bytes of unsettled messages, even beyond the limit.
   *
   * @param held the bytes that the subscription holds in this partition, including these
   * @return the result of {@link #isWithinShare}
   */
  public boolean takeShared(long bytes, long held) {
    return isWithinShare(held, used.addAndGet(bytes));
  }

  /**
   * Returns whether a subscription that holds this many unsettled bytes may take more. Once memory
   * is short, it must hold less than a quarter of what is left, so one that settles nothing leaves
   * room for the others. What is left includes the extra quarter of the limit for consumers.
   */
  public boolean isWithinShare(long held) {
    return isWithinShare(held, used.get());
  }

  private boolean isWithinShare(long held, long usedNow) {
    return held <= 0 || !isShort(usedNow) || held < (limit + limit / 4 - usedNow) / 4;
  }

  /**
   * Like {@link #isWithinShare(long)}, for all partitions of a subscription whose backlog can wait
   * in the journal. It has no need for the extra quarter, and so keeps no publisher out.
   */
  public boolean mayHoldUnsettled(long held) {
    long now = used.get();
    return !isShort(now) || held < Math.max(reserveBytes(), limit - now) / 4;
  }

  public void release(long bytes) {
    used.addAndGet(-bytes);
  }

  /**
   * Checks that new state fits, without charging it.
   *
   * @param what names the state in the error
   * @throws BlipException.QueueFull if the share for state or the whole limit is used up
   */
  public void checkState(long bytes, String what) {
    checkState(bytes, what, false);
  }

  /** Like {@link #checkState(long, String)}; borrowed state must fit beside all other state. */
  public void checkState(long bytes, String what, boolean borrows) {
    checkState(bytes, what, recoveredLimit(), borrows ? 0 : -borrowed.get());
  }

  private long recoveredLimit() {
    long recovered = recoveredState;
    return recovered == 0 ? 0 : recovered + configuredLimit / 32;
  }

  /**
   * Like {@link #checkState}, for a topic or retained message. These may not use the extra room
   * that is left above oversized recovered state, nor the last quarter of the reserve: a device can
   * still connect and subscribe.
   */
  public void checkContent(long bytes, String what) {
    checkState(bytes, what, 0, reserveBytes() / 4 - borrowed.get());
    check(bytes, what, limit + limit / 8 - reserveBytes());
  }

  /** Whether only reserves are left for state, which are not for more of what has grown. */
  public boolean isStateInReserve() {
    return fixedStateBytes() > stateLimitBytes() - reserveBytes()
        || used.get() > ceilingBytes() + 2 * reserveBytes();
  }

  /** Counts a refusal of state, and returns its exception. */
  public BlipException.QueueFull refuseState(String message) {
    stateRefusals.incrementAndGet();
    if (!Thread.currentThread().equals(retrying)) {
      stateRefused();
    }
    return new BlipException.QueueFull(message);
  }

  private void stateRefused() {
    finalStateRefusals.incrementAndGet();
    refusesState = true;
  }

  /**
   * Runs an action that frees state and tries again when it is refused. Only a refusal that it
   * passes on is final. Needs the registry lock.
   */
  public <T> T withRetries(Supplier<T> add) {
    Thread outer = retrying;
    long refusals = stateRefusals.get();
    retrying = Thread.currentThread();
    try {
      return add.get();
    } catch (BlipException.QueueFull e) {
      if (outer == null && stateRefusals.get() > refusals) {
        stateRefused();
      }
      throw e;
    } finally {
      retrying = outer;
    }
  }

  /** Returns how often a client was refused new state. */
  public long finalStateRefusals() {
    return finalStateRefusals.get();
  }

  /** Whether state has been refused, and has not had room since; or exceeds its share. */
  public boolean refusesState() {
    boolean near = stateLimitBytes() - state.get() < reserveBytes() + minFreeStateBytes();
    if (!near && refusesState) {
      refusesState = false;
    }
    return (near && refusesState) || recoveredState > 0;
  }

  private void checkState(long bytes, String what, long leastLimit, long extraBytes) {
    boolean mayOverdraw = Thread.currentThread().equals(overdrawing);
    long most = Math.max(leastLimit, mayOverdraw ? overdraftBytes() : stateLimitBytes());
    if (state.get() + extraBytes + bytes > most) {
      throw refuseState(
          ("no memory for %s: it needs %d bytes, and topics, subscriptions and sessions"
                      + " use %d of")
                  .formatted(what, bytes, state.get())
              + " the %d allowed; delete some, or raise memory_limit_bytes"
                  .formatted(stateLimitBytes()));
    }
    check(bytes, what, limit + limit / 8);
  }

  /**
   * Checks that a new consumer fits, without charging it.
   *
   * @throws BlipException.QueueFull if it does not
   */
  public void checkConsumer(long bytes) {
    check(bytes, "another consumer", limit + limit / 4);
  }

  private void check(long bytes, String what, long most) {
    long now = used.get();
    if (now + bytes > most) {
      finalStateRefusals.incrementAndGet();
      throw new BlipException.QueueFull(
          "no memory for %s: %d bytes are in use, and the limit is %d; consume more, or raise"
                  .formatted(what, now, limit)
              + " memory_limit_bytes");
    }
  }

  /** Charges state that is already allocated; a negative number releases it. */
  public void takeState(long bytes) {
    used.addAndGet(bytes);
    if (state.addAndGet(bytes) < recoveredState) {
      stateShrank();
    }
  }

  /** Like {@link #takeState(long)}, for state that may be borrowed. */
  public void takeState(long bytes, boolean borrows) {
    if (borrows) {
      borrowed.addAndGet(bytes);
    }
    takeState(bytes);
  }

  private long borrowedAllowance() {
    return configuredLimit / 16;
  }

  /** Whether some state is borrowed, and all state together exceeds even the raised limit. */
  public boolean isOverdrawn() {
    return borrowed.get() > 0 && state.get() > Math.max(overdraftBytes(), recoveredLimit());
  }

  /** Whether memory is short, and borrowed state takes room from messages. */
  public boolean hasLentTooMuch() {
    return borrowed.get() > borrowedAllowance() && isShort(used.get());
  }

  /** Like {@link #takeState}, for retained messages. */
  public void takeRetained(long bytes) {
    retained.addAndGet(bytes);
    takeState(bytes);
  }

  /** Charges or releases the memory of outcomes; returns how much of their share is left. */
  public long takeForOutcomes(long bytes) {
    take(bytes);
    return configuredLimit / 8 - outcomes.addAndGet(bytes);
  }

  public MemoryPressure pressure() {
    return isShort(used.get()) ? MemoryPressure.HIGH : MemoryPressure.NONE;
  }

  private boolean isShort(long usedNow) {
    return usedNow > shortFromBytes();
  }

  /** Returns how much can be charged before memory is short; negative if it already is. */
  public long bytesUntilShort() {
    return shortFromBytes() - used.get();
  }

  /** Returns the use of memory above which it is short: three quarters of the limit. */
  public long shortFromBytes() {
    return limit / 4 * 3;
  }

  public long usedBytes() {
    return used.get();
  }

  /** Returns the memory that topics, subscriptions, sessions and tables take. */
  public long stateBytes() {
    return state.get();
  }

  public long retainedBytes() {
    return retained.get();
  }

  /** Returns the state that never gives way to messages. */
  public long fixedStateBytes() {
    return state.get() - borrowed.get();
  }

  public long stateLimitBytes() {
    return configuredLimit / 2 + Math.min(retained.get(), retainedAllowance);
  }

  /** Returns the raised limit, an eighth higher, for state that is added in order to free state. */
  public long overdraftBytes() {
    return stateLimitBytes() + configuredLimit / 16;
  }

  /** Runs an action that may add state up to {@link #overdraftBytes}. Needs the registry lock. */
  public <T> T overdraw(Supplier<T> add) {
    overdrawing = Thread.currentThread();
    try {
      return add.get();
    } finally {
      overdrawing = null;
    }
  }

  /** Whether the memory for state is so short that idle topics should be deleted early. */
  public boolean isStateShort() {
    return state.get() > stateLimitBytes() - configuredLimit / 16;
  }

  /** Whether so little memory for state is left that a topic with a few readers may not fit. */
  public boolean isStateFull() {
    return stateLimitBytes() - state.get() < reserveBytes() / 4 + minFreeStateBytes();
  }

  /** Whether the state has room for a session with a few subscriptions. */
  public boolean hasRoomForSession() {
    return fixedStateBytes() + MIN_FREE_BYTES <= Math.max(stateLimitBytes(), recoveredLimit());
  }

  private long minFreeStateBytes() {
    return Math.max(stateLimitBytes() / 200, MIN_FREE_BYTES);
  }

  /** How often {@link #checkState} has refused because the share for state was used up. */
  public long stateRefusals() {
    return stateRefusals.get();
  }

  public long limitBytes() {
    return configuredLimit;
  }
}
