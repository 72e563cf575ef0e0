package io.blipmq.gateway.redis.list;

import io.blipmq.api.BlipException;
import io.blipmq.core.access.TopicList;
import io.blipmq.core.access.TopicList.Outcome;
import io.blipmq.core.subscription.Lease;
import io.blipmq.gateway.redis.command.Key;
import io.blipmq.gateway.redis.command.Wait;
import io.blipmq.gateway.redis.resp.RedisError;
import io.blipmq.gateway.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes values from the first of some keys that has any, and waits if none has. A key whose values
 * are being read from disk is waited for, not passed over. On the connection's event loop.
 */
abstract class ListWait extends Wait {
  /** A pop with a count ends at so many bytes, since they are all in flight until it is written. */
  private static final long MAX_BYTES = 1 << 20;

  /** How long a pop that has a part of its count waits for the journal to read more. */
  private static final long PATIENCE_NANOS = 5_000_000_000L;

  private static final Executor SOON =
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Runnable::run);

  final Lists lists;

  private final List<Key> keys;
  private final String owner;
  private final boolean left;
  private final int count;
  private final TopicList.Pop pop;
  private final List<Element> taken = new ArrayList<>(1);

  /** The index of the key that {@code taken} is from. */
  private int source;

  private long firstTakenNanos;
  private boolean blocked;
  private volatile boolean retrying;

  /** One for each key, once it has to wait. */
  private List<KeyWait> waits = List.of();

  /**
   * Creates the wait.
   *
   * @param owner the name that holds the values while they are in flight
   */
  ListWait(Lists lists, List<Key> keys, String owner, boolean left, int count) {
    this.lists = lists;
    this.keys = keys;
    this.owner = owner;
    this.left = left;
    this.count = count;
    this.pop = new TopicList.Pop(owner, left, count, MAX_BYTES);
  }

  /** Takes over at least one element. */
  abstract Reply took(Key key, List<Element> elements);

  abstract Reply nothing();

  /** Called before each look at a key; may throw. */
  void beforeTaking(Key key) {}

  /** Returns whether it has waited for a value, which changes the shape of some nulls. */
  final boolean hasBlocked() {
    return blocked;
  }

  @Override
  public final @Nullable Reply attempt(boolean expired) {
    blocked |= !expired;
    Reply reply = look(expired);
    if (reply == null && waits.isEmpty()) {
      reserve(lists.keys, keys);
      waits = keys.stream().map(key -> new KeyWait(lists, key, owner, this::wake)).toList();
      reply = look(expired);
    }
    return reply;
  }

  private @Nullable Reply look(boolean expired) {
    boolean stalled = false;
    for (int i = taken.isEmpty() ? 0 : source; i < keys.size(); i++) {
      source = i;
      boolean first = taken.isEmpty();
      Outcome outcome = take(i, expired);
      if (first && !taken.isEmpty() && outcome != Outcome.FULL) {
        firstTakenNanos = System.nanoTime();
      }
      boolean coming = outcome == Outcome.COMING || outcome == Outcome.READING;
      if (coming && (taken.isEmpty() || System.nanoTime() - firstTakenNanos < PATIENCE_NANOS)) {
        return null;
      }
      if (!taken.isEmpty()) {
        Reply reply = took(keys.get(i), List.copyOf(taken));
        taken.clear();
        return reply;
      }
      stalled |= outcome == Outcome.MEMORY;
    }
    return expired && !stalled ? nothing() : null;
  }

  /** Takes from one key, and sees to it that it is woken if that key gets more. */
  private Outcome take(int index, boolean expired) {
    Key key = keys.get(index);
    KeyWait wait = waits.isEmpty() ? null : waits.get(index);
    ListQueue queue;
    do {
      beforeTaking(key);
      if (taken.isEmpty()
          && lists.views.has(key.topic())
          && taken.addAll(lists.views.take(key.topic(), left, count))) {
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
      if (queue.group.exists()) {
        throw e;
      }
      wake();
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
      case READING -> queue.list.whenRead(this::wake);
      case MEMORY -> retrySoon();
    }
  }

  private void retrySoon() {
    if (!retrying) {
      retrying = true;
      SOON.execute(() -> {
        retrying = false;
        wake();
      });
    }
  }

  /** A key that changes its type does not disturb the clients that already wait for it. */
  private @Nullable ListQueue queue(Key key, boolean expired) {
    try {
      return lists.queueToPop(key, !expired && waits.isEmpty());
    } catch (RedisError wrongType) {
      if (waits.isEmpty()) {
        throw wrongType;
      }
      return null;
    }
  }

  @Override
  public final void ended() {
    taken.forEach(Element::giveBack);
    waits.forEach(KeyWait::end);
  }
}
