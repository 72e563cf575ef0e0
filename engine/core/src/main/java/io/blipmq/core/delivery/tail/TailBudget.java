package io.blipmq.core.delivery.tail;

import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.Share;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory of a broker's tails. Any thread.
 *
 * <p>The tails are <i>crowded</i> if memory could not hold a cursor for every pair of a position
 * and a partition. Only then are cursors and unsettled deliveries rationed.
 */
public final class TailBudget {
  /** The state that a pair reserves for its counters. */
  public static final int PAIR_BYTES = 2;

  /** Even with ample memory, more cursors in turns would only delay the other clients. */
  private static final int MAX_PACED_CURSORS = 1 << 15;

  /** Small turns of this fraction of a turn, together, run beside it instead of waiting for it. */
  private static final int SPARE_DIVISOR = 8;

  /** Entries are charged in groups of this size. */
  private static final int ENTRIES_AT_ONCE = 64;

  /** So many entries keep their published message, whose memory nobody counts beside a copy. */
  private static final int MAX_WITH_MESSAGE = 1_024;

  /** Light messages are charged in steps of this size. */
  private static final int LIGHT_BYTES_AT_ONCE = 4 << 10;

  final EngineServices services;
  private final long cursorBytes;
  private final AtomicLong pairs = new AtomicLong();
  private final AtomicLong cursors = new AtomicLong();
  private final AtomicLong lentCursors = new AtomicLong();
  private final AtomicLong ownBytes = new AtomicLong();
  private final AtomicLong windowBytes = new AtomicLong();
  private final AtomicLong expectedBytes = new AtomicLong();

  @GuardedBy("this")
  private final TurnQueue queue;

  @GuardedBy("this")
  private long spareCursors;

  /** Guarded by the index lock. */
  private long entries;

  /** Guarded by the index lock, like its part that has been charged, which any thread reads. */
  private long lightBytes;

  private volatile long chargedLightBytes;

  /** Creates a budget. A {@link TailPartition} is charged as much as a cursor. */
  public TailBudget(EngineServices services, long cursorBytes) {
    this.services = services;
    this.cursorBytes = cursorBytes;
    this.queue = new TurnQueue(services.budget().bytes(Share.TAIL_TURNS) / cursorBytes);
  }

  /** Returns the state that so many partitions and pairs take. */
  public long bytes(long partitions, long morePairs) {
    return partitions * cursorBytes + morePairs * PAIR_BYTES;
  }

  void count(Tail.Key tail, int partitions, int morePairs) {
    pairs.addAndGet(morePairs);
    ownBytes.addAndGet(bytes(partitions, morePairs));
    services.budget().state().take(bytes(partitions, morePairs), tail.passive());
  }

  void countCursors(int change) {
    cursors.addAndGet(change);
  }

  void countEntries(int change) {
    assert Thread.holdsLock(services.arrivals().indexLock());
    long groups = (entries + change) / ENTRIES_AT_ONCE - entries / ENTRIES_AT_ONCE;
    entries += change;
    if (groups != 0) {
      services.budget().take(groups * ENTRIES_AT_ONCE * TailEntry.BYTES);
    }
  }

  void countLight(long bytes) {
    lightBytes += bytes;
    long charged = lightBytes - lightBytes % LIGHT_BYTES_AT_ONCE;
    if (charged != chargedLightBytes) {
      services.budget().take(charged - chargedLightBytes);
      chargedLightBytes = charged;
    }
  }

  boolean hasRoomForLight(long tailBytes) {
    MemoryBudget memory = services.budget();
    return tailBytes * services.environment().limitDivisor() < memory.bytes(Share.LIGHT_MESSAGES)
        && chargedLightBytes < memory.bytes(Share.ALL_LIGHT_MESSAGES);
  }

  /** Returns whether a new entry may keep its published message. Requires the index lock. */
  boolean hasFewEntries() {
    return entries < services.environment().limit(MAX_WITH_MESSAGE);
  }

  public boolean isCrowded() {
    MemoryBudget memory = services.budget();
    return hasTooManyPairs() || !memory.fitsMargin(memory.bytes(Share.MARGIN_LEFT_FOR_TAILS));
  }

  /** Returns whether memory is so full that each of many windows may hold only one delivery. */
  public boolean isExhausted() {
    MemoryBudget memory = services.budget();
    return memory.usedBytes() > memory.ceilingBytes() + memory.reserveBytes() / 4
        && windowBytes.get() > memory.reserveBytes() / 4
        && hasTooManyPairs();
  }

  private boolean hasTooManyPairs() {
    MemoryBudget memory = services.budget();
    long missing = (pairs.get() - cursors.get()) * cursorBytes - ownBytes.get();
    return memory.state().usedBytes() + missing > memory.state().limitBytes()
        || pairs.get() > services.environment().tails().maxPairs();
  }

  /** Returns whether cursors outside a turn would still leave ample room for other state. */
  public boolean hasSpareState() {
    MemoryBudget memory = services.budget();
    return memory.state().usedBytes()
        < memory.state().limitBytes() - memory.bytes(Share.STATE_LEFT_WHEN_AMPLE);
  }

  /** Returns whether there is ample room for cursors whose turn ends before they have caught up. */
  public boolean hasRoomToRest() {
    MemoryBudget memory = services.budget();
    return !isCrowded()
        || (hasSpareState()
            && memory.usedBytes() < memory.limitBytes() / 2
            && services.pages().freeBytes() > services.pages().limitBytes() / 2);
  }

  /** Returns whether such cursors must be parked after all. */
  public boolean needsRoomBack() {
    return !hasSpareState() || services.budget().bytesUntilShort() < 0;
  }

  /**
   * Reserves cursors for a turn, or else queues it and fires its timer when it is next. The last
   * turn can exceed the allowance.
   *
   * @param slow whether its consumer has held up its previous turn
   */
  public synchronized boolean beginTurn(Timeout turn, long wanted, boolean slow) {
    queue.add(turn, wanted, slow);
    if (hasRoomForTurn() && queue.next().equals(turn)) {
      spareCursors = wanted / SPARE_DIVISOR;
    } else if (!slow && wanted <= spareCursors) {
      spareCursors -= wanted;
    } else {
      return false;
    }
    lentCursors.addAndGet(wanted);
    withdraw(turn);
    return true;
  }

  /** Takes a turn out of the queue, if it is there. */
  public synchronized void withdraw(Timeout turn) {
    queue.remove(turn);
    callNext();
  }

  /** Returns whether a turn may add cursors: until the others have twice the allowance. */
  public boolean mayGrow(long ownCursors) {
    long othersBytes = (lentCursors.get() - ownCursors) * cursorBytes;
    return othersBytes < 2 * services.budget().bytes(Share.TAIL_TURNS);
  }

  /** Changes the reservation of a turn that has begun. */
  public synchronized void lend(long change) {
    boolean hadRoom = hasRoomForTurn();
    lentCursors.addAndGet(change);
    if (!hadRoom) {
      callNext();
    }
  }

  @GuardedBy("this")
  private void callNext() {
    if (!queue.isEmpty() && hasRoomForTurn()) {
      services.timers().schedule(queue.next(), services.nanos());
    }
  }

  private boolean hasRoomForTurn() {
    long lent = lentCursors.get();
    return lent * cursorBytes < services.budget().bytes(Share.TAIL_TURNS)
        && (lent < MAX_PACED_CURSORS || isCrowded());
  }

  /** Returns whether a consumer waits for a turn that has not held up an earlier one. */
  public synchronized boolean isTurnAwaitedByPrompt() {
    return queue.hasPrompt();
  }

  public synchronized boolean isTurnAwaited() {
    return !queue.isEmpty();
  }

  /**
   * Counts the memory of the unsettled deliveries that have no cursor, without their messages. So
   * only a crowd is rationed, and not a few programs that acknowledge large messages in batches.
   */
  public void countWindows(long bytes) {
    windowBytes.addAndGet(bytes);
  }

  /** Counts the memory of the cursors that unsettled deliveries will need if they come back. */
  public void countExpected(long bytes) {
    expectedBytes.addAndGet(bytes);
  }

  /**
   * Returns whether memory is ample, and would stay within 13/16 of the limit if all unsettled
   * deliveries came back. The rest is for subscribers that join later.
   */
  public boolean canAffordWindows() {
    long room = services.budget().bytesUntilShort();
    return room >= 0
        && expectedBytes.get() <= room + services.budget().bytes(Share.TAIL_WINDOW_CURSORS);
  }

  public boolean areWindowsFull() {
    return windowBytes.get() > services.budget().bytes(Share.TAIL_WINDOWS);
  }
}
