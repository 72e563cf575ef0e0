package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.TopicList;
import io.blipmq.core.access.TopicList.Outcome;
import io.blipmq.core.delivery.Lease;
import io.blipmq.core.runtime.Timeout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Takes values from the first of some keys that has any, and waits if none has. A key whose values
 * are being read from disk is waited for, not passed over. One thread.
 *
 * @param <R> the type of the protocol's replies
 */
public final class ListTake<R> {
  /** The protocol's part of a take. */
  public interface Taker<R> {
    /**
     * Takes over at least one element. If it throws, the elements go back to their list.
     *
     * @param source the index of the key that they are from
     */
    R took(int source, List<Element> elements);

    /** Returns the reply for a take that has found nothing in time. */
    R nothing();

    /** Called once, before the take registers for wake-ups; may throw to refuse the wait. */
    void beforeWaiting();

    /** Schedules another attempt. Any thread, under any lock. */
    void wake();
  }

  /** A pop with a count ends at so many bytes, since they are all in flight until it is written. */
  private static final long MAX_BYTES = 1 << 20;

  /** The limit for {@link #atOnce}, whose values the client may be slow to read. */
  private static final long MAX_BYTES_AT_ONCE = 64 << 10;

  /** How long a pop that has a part of its count waits for the journal to read more. */
  private static final long PATIENCE_NANOS = 5_000_000_000L;

  /** How long a pop waits before it tries again while memory is short. */
  private static final Duration RETRY = Duration.ofMillis(100);

  private final Lists lists;
  private final List<ListAccess> keys;
  private final Taker<R> taker;
  private final @Nullable ListMove move;

  /** The name that holds the values while they are in flight. */
  private final String owner;

  private final boolean left;
  private final int count;

  /** Whether it stands for several pops of one value each; see {@link #atOnce}. */
  private final boolean atOnce;

  private final TopicList.Pop pop;
  private final List<Element> taken = new ArrayList<>(1);

  /** The index of the key that {@code taken} is from. */
  private int source;

  private long firstTakenNanos;
  private volatile boolean retrying;

  /** One for each key, once it has to wait. */
  private List<KeyWait> waits = List.of();

  /** Prepares to pop up to {@code count} values from one end of a key. */
  public ListTake(List<ListAccess> keys, boolean left, int count, Taker<R> taker) {
    this(keys, left, count, taker, null, false);
  }

  /** Prepares to take the value of a move. */
  public ListTake(ListMove move, Taker<R> taker) {
    this(List.of(move.source), move.fromLeft, 1, taker, move, false);
  }

  private ListTake(
      List<ListAccess> keys,
      boolean left,
      int count,
      Taker<R> taker,
      @Nullable ListMove move,
      boolean atOnce) {
    keys.forEach(ListAccess::checkRemove);
    this.lists = keys.getFirst().lists;
    this.keys = keys;
    this.taker = taker;
    this.move = move;
    this.owner = move == null ? "" : move.owner();
    this.left = left;
    this.count = count;
    this.atOnce = atOnce;
    this.pop = new TopicList.Pop(owner, left, count, atOnce ? MAX_BYTES_AT_ONCE : MAX_BYTES);
  }

  /**
   * Takes the values that up to {@code pops} consecutive pops would get without waiting. It may
   * stop after any value; the remaining pops then have to run as usual.
   *
   * @return the taker's reply; null if even the first pop has to wait
   */
  public static <R> @Nullable R atOnce(ListAccess key, boolean left, int pops, Taker<R> taker) {
    var take = new ListTake<>(List.of(key), left, pops, taker, null, true);
    try {
      return take.takeFromKeys(true);
    } finally {
      take.end();
    }
  }

  /**
   * Returns the taker's reply, or null to go on waiting.
   *
   * @param expired whether the time is up. The take then waits only for the journal or for memory.
   */
  public @Nullable R attempt(boolean expired) {
    R reply = takeFromKeys(expired);
    if (reply == null && waits.isEmpty()) {
      taker.beforeWaiting();
      waits = keys.stream().map(one -> new KeyWait(lists, one.key, owner, taker::wake)).toList();
      reply = takeFromKeys(expired);
    }
    return reply;
  }

  private @Nullable R takeFromKeys(boolean expired) {
    boolean stalled = false;
    for (int i = taken.isEmpty() ? 0 : source; i < keys.size(); i++) {
      source = i;
      boolean first = taken.isEmpty();
      Outcome outcome = take(i, expired);
      if (first && !taken.isEmpty() && outcome != Outcome.FULL) {
        firstTakenNanos = nanos();
      }
      boolean coming = outcome == Outcome.COMING || outcome == Outcome.READING;
      if (coming && (taken.isEmpty() || waitsForMore())) {
        return null;
      }
      if (!taken.isEmpty()) {
        if (move == null || !move.rotates()) {
          lists.keys.expirations.clearIfEmpty(keys.get(i).key);
        }
        R reply = taker.took(i, List.copyOf(taken));
        taken.clear();
        return reply;
      }
      stalled |= outcome == Outcome.MEMORY;
    }
    return expired && !stalled ? taker.nothing() : null;
  }

  private boolean waitsForMore() {
    return !atOnce && nanos() - firstTakenNanos < PATIENCE_NANOS;
  }

  private long nanos() {
    return lists.keys.broker.environment().nanos().getAsLong();
  }

  /** Takes from one key, and registers for a wake-up when that key gets more. */
  private Outcome take(int index, boolean expired) {
    String key = keys.get(index).key;
    KeyWait wait = waits.isEmpty() ? null : waits.get(index);
    ListQueue queue;
    do {
      if (move != null) {
        move.beforeTaking();
      }
      // A view has no limit of bytes.
      if (taken.isEmpty()
          && lists.views.has(key)
          && taken.addAll(lists.views.take(key, left, atOnce ? 1 : count))) {
        return Outcome.FULL;
      }
      queue = queue(key, expired);
    } while (queue == null && wait != null && !expired && wait.watch());
    if (queue == null) {
      return Outcome.EMPTY;
    }
    List<Lease> leases = new ArrayList<>(1);
    try {
      Outcome outcome = queue.list.take(pop, leases);
      if (wait != null) {
        await(queue, outcome, wait);
      }
      return outcome;
    } catch (BlipException e) {
      // The pops before the one that fails keep their values.
      if (queue.group.exists() && (!atOnce || leases.isEmpty())) {
        throw e;
      }
      taker.wake();
      return Outcome.COMING;
    } finally {
      for (Lease lease : leases) {
        taken.add(new Element(queue, lease));
      }
    }
  }

  private void await(ListQueue queue, Outcome outcome, KeyWait wait) {
    switch (outcome) {
      case FULL -> {}
      case EMPTY, COMING -> wait.await(queue);
      case READING -> queue.list.whenRead(taker::wake);
      case MEMORY -> retrySoon();
    }
  }

  private void retrySoon() {
    if (!retrying) {
      retrying = true;
      Timeout retry =
          new Timeout() {
            @Override
            protected void fire() {
              retrying = false;
              taker.wake();
            }
          };
      lists.keys.broker.schedule(retry, RETRY);
    }
  }

  /** A key that changes its type does not disturb the clients that already wait for it. */
  private @Nullable ListQueue queue(String key, boolean expired) {
    try {
      return lists.queueToPop(key, !expired && waits.isEmpty());
    } catch (WrongType wrongType) {
      if (waits.isEmpty()) {
        throw wrongType;
      }
      return null;
    }
  }

  /** Gives back the values that no taker has, and ends the wait. */
  public void end() {
    taken.forEach(Element::giveBack);
    waits.forEach(KeyWait::end);
  }
}
