package io.blipmq.gateway.redis.stream;

import io.blipmq.api.Message;
import io.blipmq.core.topic.MemoryBudget;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A group's consumers and the entries that each has not acknowledged. Guarded by the group's lock.
 *
 * <p>Both count towards the memory limit. Consumers are state, and are refused when that is full.
 * Entries are bounded by the engine, which stops delivering to a group that holds too much.
 */
final class PendingEntries {
  /** What an entry takes here; the engine counts its message. */
  static final int ENTRY_BYTES = 240;

  private static final int CONSUMER_BYTES = 160;

  /** A name that entries belong to. Its characters are the bytes that the client sent. */
  static final class Consumer {
    final String name;
    final NavigableMap<StreamId, Pending> pending = new TreeMap<>();

    /** When it last tried to read or claim. */
    long seenMillis;

    /** When it last got an entry; negative if it never has. */
    long activeMillis = -1;

    private Consumer(String name) {
      this.name = name;
    }
  }

  /** An entry that was delivered and is not acknowledged. */
  static final class Pending {
    final StreamId id;
    Consumer owner;
    long deliveredMillis;
    long deliveries;

    /** Null once XDEL has settled it in the engine. */
    @Nullable Message message;

    Pending(StreamId id, Consumer owner, @Nullable Message message) {
      this.id = id;
      this.owner = owner;
      this.message = message;
    }
  }

  private final MemoryBudget budget;
  private final NavigableMap<StreamId, Pending> byId = new TreeMap<>();
  private final Map<Long, Pending> byOffset = new HashMap<>();
  private final NavigableMap<String, Consumer> consumers = new TreeMap<>();

  PendingEntries(MemoryBudget budget) {
    this.budget = budget;
  }

  NavigableMap<StreamId, Pending> all() {
    return byId;
  }

  @Nullable Pending at(long offset) {
    return byOffset.get(offset);
  }

  void add(Pending entry) {
    Pending before = at(entry.id.sequence());
    if (before != null) {
      remove(before);
    }
    budget.take(ENTRY_BYTES);
    byId.put(entry.id, entry);
    byOffset.put(entry.id.sequence(), entry);
    entry.owner.pending.put(entry.id, entry);
  }

  void remove(Pending entry) {
    budget.release(ENTRY_BYTES);
    byId.remove(entry.id);
    byOffset.remove(entry.id.sequence());
    entry.owner.pending.remove(entry.id);
  }

  void transfer(Pending entry, Consumer owner) {
    entry.owner.pending.remove(entry.id);
    entry.owner = owner;
    owner.pending.put(entry.id, entry);
  }

  void removeEntries() {
    List.copyOf(byId.values()).forEach(this::remove);
  }

  /** In the order of their names. */
  Collection<Consumer> consumers() {
    return consumers.values();
  }

  @Nullable Consumer findConsumer(String name) {
    return consumers.get(name);
  }

  /**
   * The consumer of that name, created if it is missing, and seen now.
   *
   * @throws io.blipmq.api.BlipException.QueueFull if there is no memory for another one
   */
  Consumer consumer(String name, long nowMillis) {
    Consumer consumer = consumers.get(name);
    if (consumer == null) {
      if (consumers.isEmpty()) {
        // The first one comes in although state is full: reading is what frees memory.
        budget.checkConsumer(bytes(name));
      } else {
        budget.checkState(bytes(name), "another consumer of a stream");
      }
      budget.takeState(bytes(name));
      consumer = new Consumer(name);
      consumers.put(name, consumer);
    }
    consumer.seenMillis = nowMillis;
    return consumer;
  }

  /** Removes a consumer with its entries. */
  void remove(Consumer consumer) {
    List.copyOf(consumer.pending.values()).forEach(this::remove);
    consumers.remove(consumer.name);
    budget.takeState(-bytes(consumer.name));
  }

  private static long bytes(String name) {
    return CONSUMER_BYTES + MemoryBudget.textBytes(name);
  }
}
