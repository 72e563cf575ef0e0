package io.blipmq.core.topic;

import java.util.List;
import java.util.Objects;

/**
 * The memory that a partition's messages take of the broker's budget: how much of it is kept for
 * those who follow close behind, and when it is given back. Guarded by the partition's lock, but
 * for {@link #isBehind}.
 */
final class PartitionMemory {
  private static final long SMALLEST_WINDOW = 512 << 10;
  private static final long LARGEST_WINDOW = 64 << 20;

  private final ChunkChain chain;
  private final History history;
  private final List<PartitionReader> followers;
  private final EngineServices services;

  /** The first chunk of the chain. */
  private Chunk first;

  /** The bytes of all that was ever appended and has been given back. */
  private long released;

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

  /** What messages take now. */
  long bytes() {
    return chain.bytes() - released;
  }

  /** Leaves to the log what should not stay in memory. */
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

  private boolean anyBehind() {
    for (PartitionReader reader : followers) {
      if (reader.chunk() == null) {
        return true;
      }
    }
    return false;
  }

  /** How far a follower may be behind, in bytes, before it goes over to the log. */
  private long window(MemoryPressure pressure) {
    return switch (pressure) {
      case NONE -> Math.clamp(services.budget().limitBytes() / 16, SMALLEST_WINDOW, LARGEST_WINDOW);
      case HIGH -> SMALLEST_WINDOW;
      case OUT -> 0;
    };
  }

  /**
   * Whether a follower that stands in a chunk is so far behind that it should use the log. Where it
   * would miss messages there, memory has to be short.
   */
  boolean isBehind(Chunk chunk, MemoryPressure pressure) {
    boolean misses = chain.droppable() > chunk.droppableBefore;
    long most =
        switch (pressure) {
          case NONE -> misses ? Long.MAX_VALUE : window(MemoryPressure.NONE);
          case HIGH -> window(misses ? MemoryPressure.NONE : MemoryPressure.HIGH);
          case OUT -> 0;
        };
    return services.journaled()
        && chunk.next != null
        && chain.bytesAppended() - chunk.bytesBefore > most
        && (pressure == MemoryPressure.OUT || chunk.base >= history.firstLogged());
  }

  /** Gives back what nobody needs. */
  void release() {
    long floor = history.head().bytesBefore;
    if (history.firstKept() >= chain.next()) {
      floor = chain.bytes();
    }
    for (PartitionReader reader : followers) {
      Chunk chunk = reader.chunk();
      if (chunk != null && reader.position() < chain.next()) {
        floor = Math.min(floor, chunk.bytesBefore);
      }
    }
    if (floor > released) {
      services.budget().release(floor - released);
      released = floor;
    }
  }

  /**
   * Cuts off the chunks before all that a late subscriber can begin with or a follower shows. A
   * follower reads ahead of what it shows, never behind; for how it begins, see {@link
   * Partition#isGone}.
   */
  void unlink() {
    long least = history.head().base;
    for (PartitionReader reader : followers) {
      Chunk chunk = reader.chunk();
      least = chunk == null ? least : Math.min(least, chunk.base);
    }
    while (first.base < least) {
      Chunk following = Objects.requireNonNull(first.next);
      first.unlink();
      first = following;
    }
  }

  /** Gives back everything. */
  void releaseAll() {
    services.budget().release(bytes());
    released = chain.bytes();
  }

  /** The chain goes on from elsewhere, and holds nothing. */
  void restored() {
    released = chain.bytes();
  }
}
