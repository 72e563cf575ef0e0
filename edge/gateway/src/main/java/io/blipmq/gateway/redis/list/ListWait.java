package io.blipmq.gateway.redis.list;

import io.blipmq.api.BlipException;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Takes elements from the first of some keys that has any, and waits if none has. A key whose
 * backlog is on disk is waited for, not passed over. On the connection's event loop.
 */
abstract class ListWait extends Wait {
  /** A pop with a count ends at so many bytes, since they are all in flight until it is written. */
  private static final long MAX_BYTES = 1 << 20;

  /** How long a pop that has a part of its count waits for the journal to read more. */
  private static final long PATIENCE_NANOS = 5_000_000_000L;

  final Lists lists;

  private final List<Key> keys;
  private final boolean left;
  private final int count;
  private final List<Element> taken = new ArrayList<>(1);
  private long takenBytes;
  private long firstTakenNanos;
  private boolean enlisted;
  private boolean blocked;

  /** The keys that were no lists at the last look, and the watches for them, by their index. */
  private @Nullable BitSet missing;

  private Map<Integer, Runnable> watches = Map.of();
  private volatile boolean watchesSpent;

  /** A count above 1 is for one key only. */
  ListWait(Lists lists, List<Key> keys, boolean left, int count) {
    this.lists = lists;
    this.keys = keys;
    this.left = left;
    this.count = count;
  }

  /** Takes over at least one element. */
  abstract Reply took(Key key, List<Element> elements);

  abstract Reply nothing();

  /** Whether the elements may go to a view. */
  abstract boolean moves();

  /** Called before each look at a key; may throw. */
  void beforeTaking(Key key) {}

  /** Whether it has waited for a message to come, which changes the shape of some nulls. */
  final boolean hasBlocked() {
    return blocked;
  }

  @Override
  public final @Nullable Reply attempt(boolean expired) {
    if (watchesSpent) {
      watchesSpent = false;
      endWatches();
    }
    blocked |= !expired;
    Reply reply;
    do {
      reply = look(expired);
    } while (reply == null && enlist());
    return reply;
  }

  private @Nullable Reply look(boolean expired) {
    for (int i = 0; i < keys.size(); i++) {
      Key key = keys.get(i);
      beforeTaking(key);
      if (taken.isEmpty() && lists.queues.views.has(key.topic())) {
        taken.addAll(lists.queues.views.take(key.topic(), left, count));
        if (!taken.isEmpty()) {
          return handOver(key);
        }
      }
      ListQueue queue = queue(key, expired);
      if (queue == null && !expired) {
        missing = missing == null ? new BitSet() : missing;
        missing.set(i);
      } else if (missing != null) {
        missing.clear(i);
      }
      if (queue != null && mustWait(queue)) {
        return null;
      }
      if (!taken.isEmpty()) {
        return handOver(key);
      }
    }
    return expired ? nothing() : null;
  }

  private @Nullable ListQueue queue(Key key, boolean expired) {
    try {
      return lists.queueToPop(key, !expired && !enlisted);
    } catch (RedisError wrongType) {
      if (enlisted) {
        return null;
      }
      throw wrongType;
    }
  }

  /** Takes what is there; returns whether more is on its way that it has to wait for. */
  private boolean mustWait(ListQueue queue) {
    boolean first = taken.isEmpty();
    try {
      takenBytes += queue.take(count - taken.size(), MAX_BYTES - takenBytes, moves(), taken);
    } catch (BlipException.SubscriptionNotFound deleted) {
      wake();
      return true;
    }
    if (taken.size() == count || takenBytes >= MAX_BYTES || !queue.hasUnread()) {
      return false;
    }
    if (first) {
      firstTakenNanos = System.nanoTime();
    }
    return first || System.nanoTime() - firstTakenNanos < PATIENCE_NANOS;
  }

  private Reply handOver(Key key) {
    List<Element> elements = List.copyOf(taken);
    Reply reply = took(key, elements);
    taken.clear();
    return reply;
  }

  /** Sees to it that it is woken; returns whether it may have missed something before. */
  private boolean enlist() {
    boolean changed = !enlisted;
    if (!enlisted) {
      reserve(lists.keys, keys);
      enlisted = true;
      watches = new HashMap<>();
      keys.forEach(key -> lists.queues.waiters.add(key.topic(), this));
    }
    for (int i = 0; i < keys.size(); i++) {
      boolean wanted = missing != null && missing.get(i);
      if (wanted && !watches.containsKey(i)) {
        watches.put(i, lists.keys.watch(keys.get(i), this::watchFired));
        changed = true;
      } else if (!wanted && watches.containsKey(i)) {
        watches.remove(i).run();
      }
    }
    return changed;
  }

  private void watchFired() {
    watchesSpent = true;
    wake();
  }

  private void endWatches() {
    watches.values().forEach(Runnable::run);
    watches.clear();
  }

  @Override
  public final void ended() {
    taken.forEach(Element::giveBack);
    if (enlisted) {
      endWatches();
      keys.forEach(key -> lists.queues.waiters.remove(key.topic(), this));
    }
  }
}
