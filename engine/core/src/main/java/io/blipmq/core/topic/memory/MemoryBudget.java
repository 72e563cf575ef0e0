package io.blipmq.core.topic.memory;

import io.blipmq.api.Message;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The broker's memory limit, and the memory in use. Any thread.
 *
 * <p>Topics, subscriptions and sessions are <em>state</em>, whose share {@link StateBudget} keeps.
 * When messages have filled the limit, state may exceed it by an eighth, and consumers with their
 * unsettled messages by a quarter. Otherwise no consumer could connect to drain them.
 *
 * <p>A small <em>reserve</em> is kept from whatever has grown. Above the limit, it admits messages
 * to partitions that hold next to none. Below the share for state, it admits sessions and
 * subscriptions when topics are refused.
 */
public final class MemoryBudget {
  /** The overhead of a string, in bytes. */
  private static final long TEXT_BYTES = 48;

  public static final long MIN_BACKLOG_SHARE_BYTES = 512 << 10;
  private static final long MAX_BACKLOG_SHARE_BYTES = 64 << 20;

  /** Memory counts as full for this long after a message was refused. */
  private static final long FULL_NANOS = 60_000_000_000L;

  /** From this message size on, counting a message's holders is cheap compared to delivering it. */
  private static final int SHARED_BYTES = 16 << 10;

  /** How many readers hold each large message; messages are compared by identity. */
  private final Map<Message, Integer> holders = new ConcurrentHashMap<>();

  private final long configuredLimit;
  private final StateBudget state;

  /** The configured limit, or more while recovered state leaves no room below that. */
  private volatile long limit;

  private final AtomicLong outcomes = new AtomicLong();
  private final AtomicLong used = new AtomicLong();
  private final MessageReserve reserve = new MessageReserve(this);
  private final AtomicLong messageRefusals = new AtomicLong();
  private volatile long refusedNanos;

  /** Above this many bytes in use, a publisher helps to free memory. At most the limit. */
  private volatile long reliefMark;

  /** Creates a budget. The allowance for retained messages does not count as state. */
  public MemoryBudget(long limitBytes, long retainedAllowanceBytes) {
    this.configuredLimit = limitBytes;
    this.limit = limitBytes;
    this.state = new StateBudget(this, retainedAllowanceBytes);
    this.reliefMark = Share.SHORT.of(limitBytes);
  }

  public StateBudget state() {
    return state;
  }

  /** Raises the limit, if necessary, to leave room above this much recovered state. */
  void leaveRoomAbove(long stateBytes) {
    limit = Math.max(configuredLimit, stateBytes + bytes(Share.MESSAGES_ABOVE_RECOVERED_STATE));
    relieveAbove(0);
  }

  /** Returns the limit in force, which {@link #leaveRoomAbove} may have raised. */
  long currentLimitBytes() {
    return limit;
  }

  /** Returns the limit in force, and a margin above it. */
  long limitWith(Share margin) {
    long most = limit;
    return most + margin.of(most);
  }

  /** Returns a share of the configured limit. */
  public long bytes(Share share) {
    return share.of(configuredLimit);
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
  public boolean tryTakeWithoutRelief(long bytes) {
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
    reliefMark = Math.clamp(bytes, Share.SHORT.of(most), most);
  }

  /** Returns the use of memory up to which {@link #tryTake} succeeds. */
  public long ceilingBytes() {
    return limit + state.uncountedBytes();
  }

  /** Returns the room that is kept from whatever has filled the memory. */
  public long reserveBytes() {
    return bytes(Share.RESERVE);
  }

  public MessageReserve reserve() {
    return reserve;
  }

  /** Releases the memory of a partition's messages, which refills the reserve. */
  public void releaseMessages(long bytes) {
    release(bytes);
    reserve.refill(bytes);
  }

  /** Counts a publication that was refused for lack of memory. */
  public void messageRefused(long nowNanos) {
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
    return Math.clamp(bytes(Share.BACKLOG), MIN_BACKLOG_SHARE_BYTES, MAX_BACKLOG_SHARE_BYTES);
  }

  /** Returns whether bytes fit within the limit and the quarter above it. */
  public boolean fitsMargin(long bytes) {
    return used.get() + bytes <= limitWith(Share.CONSUMER_MARGIN);
  }

  /** Like {@link #tryTake}, for work that must go on when messages have filled the limit. */
  public boolean tryTakeMargin(long bytes) {
    return tryTakeUpTo(bytes, limitWith(Share.CONSUMER_MARGIN));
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
    return held <= 0
        || !isShort(usedNow)
        || held < (limitWith(Share.CONSUMER_MARGIN) - usedNow) / 4;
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

  /** Charges or releases the memory of outcomes; returns how much of their share is left. */
  public long takeForOutcomes(long bytes) {
    take(bytes);
    return bytes(Share.OUTCOMES) - outcomes.addAndGet(bytes);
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
    return Share.SHORT.of(limit);
  }

  public long usedBytes() {
    return used.get();
  }

  public long limitBytes() {
    return configuredLimit;
  }
}
