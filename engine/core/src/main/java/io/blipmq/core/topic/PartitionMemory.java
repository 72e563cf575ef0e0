package io.blipmq.core.topic;

import java.util.List;

/**
 * Accounts for the memory of a partition's messages: how many stay in memory for readers that are
 * close behind, and when memory is released. Guarded by the partition's lock, except for {@link
 * #isBehind}.
 */
final class PartitionMemory {
  private static final int MIN_PACKED_MESSAGES = 4;

  /** Bounds the time for which packing holds the lock. */
  private static final int MAX_PACKED_MESSAGES = 256;

  private final ChunkChain chain;
  private final History history;
  private final List<PartitionReader> followers;
  private final EngineServices services;

  /** The first chunk of the chain. */
  private Chunk first;

  /** The total bytes released so far. */
  private long released;

  /** Packing continues at this offset. */
  private long packedEnd;

  /** The visible offset when packing last looked. */
  private long lastVisible;

  /** The memory that has been charged for the creation times. */
  private long timesBytes;

  PartitionMemory(
      ChunkChain chain, History history, List<PartitionReader> followers, EngineServices services) {
    this.chain = chain;
    this.history = history;
    this.followers = followers;
    this.services = services;
    this.first = history.head();
  }

  /** Returns the oldest chunk that anybody can still read. */
  Chunk first() {
    return first;
  }

  /** Returns the memory that the messages take now. */
  long bytes() {
    return chain.bytes() - released;
  }

  /** Returns the bytes that have been released so far. */
  long releasedBytes() {
    return released;
  }

  /** Drops from memory the messages that should be only in the log. */
  void leave(MemoryPressure pressure, long visible) {
    if (pressure == MemoryPressure.OUT) {
      leaveNothing(visible);
    } else if (services.journaled() && (history.exact() || anyBehind())) {
      history.leaveMemory(visible, chain.bytes(), window(pressure) / 2);
    }
  }

  private void leaveNothing(long visible) {
    if (services.journaled()) {
      chain.divide();
      history.leaveMemory(visible, chain.bytes(), 0);
    }
    if (!history.exact()) {
      history.clear(visible);
    }
  }

  /**
   * Ends the last chunk early if neither the history nor a reader needs its messages. A chunk holds
   * all its messages, and counts against the budget, until it is cut off.
   */
  void retireTail() {
    if (history.firstKept() < chain.next() || history.head().base >= chain.next()) {
      return;
    }
    for (PartitionReader reader : followers) {
      if (reader.chunk() != null && reader.position() < chain.next()) {
        return;
      }
    }
    chain.divide();
    chain.maintained();
    history.moveTo(chain.next());
  }

  /**
   * Packs the next part of the default history that every reader in memory has passed. The messages
   * still count with their full size, so packing moves no limit. A history that has been replaced
   * since the last call is skipped, because it will be gone before the next.
   */
  void pack(long visible, HistoryPacker packer) {
    long oldest = Math.max(history.firstKept(), history.head().base);
    boolean flooded = oldest > lastVisible && visible - lastVisible > MAX_PACKED_MESSAGES;
    lastVisible = visible;
    long from = Math.max(packedEnd, oldest);
    long to = Math.min(visible, from + MAX_PACKED_MESSAGES);
    for (PartitionReader reader : followers) {
      to = reader.chunk() == null ? to : Math.min(to, reader.position());
    }
    if (flooded || history.exact() || to - from < MIN_PACKED_MESSAGES) {
      return;
    }
    Chunk chunk = history.following(from);
    for (; chunk != null && chunk.base < to; chunk = chunk.next) {
      packer.pack(chunk, from, to);
    }
    packedEnd = to;
  }

  private boolean anyBehind() {
    for (PartitionReader reader : followers) {
      if (reader.chunk() == null) {
        return true;
      }
    }
    return false;
  }

  /** Returns how many bytes a reader may lag before it switches to the log. */
  private long window(MemoryPressure pressure) {
    return switch (pressure) {
      case NONE -> services.budget().backlogShareBytes();
      case HIGH -> MemoryBudget.MIN_BACKLOG_SHARE_BYTES;
      case OUT -> 0;
    };
  }

  /**
   * Whether a reader in this chunk is so far behind that it should read from the log. If it would
   * miss QoS 0 messages there, it switches only when its backlog is evicted.
   */
  boolean isBehind(Chunk chunk, MemoryPressure pressure) {
    boolean misses = chain.droppable() > chunk.droppableBefore;
    long most = misses && pressure != MemoryPressure.OUT ? Long.MAX_VALUE : window(pressure);
    return services.journaled()
        && chunk.next != null
        && chain.bytesAppended() - chunk.bytesBefore > most
        && (pressure == MemoryPressure.OUT || chunk.base >= history.firstLogged());
  }

  /** Releases the memory of the messages that no reader needs. */
  void release() {
    long floor = history.head().bytesBefore;
    for (PartitionReader reader : followers) {
      Chunk chunk = reader.chunk();
      if (chunk != null && reader.position() < chain.next()) {
        floor = Math.min(floor, chunk.bytesBefore);
      }
    }
    if (floor > released) {
      services.budget().releaseMessages(floor - released);
      released = floor;
    }
  }

  /**
   * Cuts off the chunks that precede both the history and every reader's {@link
   * PartitionReader#chunk}. A reader never reads before that chunk; see {@link Partition#isGone}
   * for how a reader starts safely.
   */
  void unlink() {
    history.linkBack();
    long least = history.head().base;
    for (PartitionReader reader : followers) {
      Chunk chunk = reader.chunk();
      least = chunk == null ? least : Math.min(least, chunk.base);
    }
    while (first.base < least) {
      first = first.unlink();
    }
  }

  /** Charges the growth of the creation times. Doing that later keeps it out of a publish. */
  void countTimes() {
    long now = chain.times().bytes();
    if (now != timesBytes) {
      services.budget().take(now - timesBytes);
      timesBytes = now;
    }
  }

  void releaseAll() {
    services.budget().releaseMessages(bytes() + timesBytes);
    timesBytes = 0;
    released = chain.bytes();
  }

  /** Notes that the chain continues from a checkpoint, and holds no messages. */
  void restored() {
    released = chain.bytes();
  }
}
