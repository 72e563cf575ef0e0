package io.blipmq.core.topic;

import java.util.List;

/**
 * Loads the memory that a publish to each of some partitions will touch. Any thread.
 *
 * <p>A publish waits for its cache misses one after another, because of its fences. These loads
 * have none between them, so their misses overlap. They take no lock, and change nothing.
 */
public final class PartitionPrefetch {
  private PartitionPrefetch() {}

  /**
   * Returns a meaningless number, which the caller must store so that the compiler keeps the loads.
   */
  public static long load(List<Partition> all) {
    long sum = 0;
    // Each loop follows the references that the one before it has loaded.
    for (int i = 0; i < all.size(); i++) {
      sum += all.get(i).prefetchParts();
    }
    for (int i = 0; i < all.size(); i++) {
      sum += all.get(i).prefetchTheirParts();
    }
    return sum;
  }
}
