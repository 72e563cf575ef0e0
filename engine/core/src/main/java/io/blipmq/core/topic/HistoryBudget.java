package io.blipmq.core.topic;

import io.blipmq.api.internal.GuardedBy;
import java.util.Collection;

/**
 * Divides the memory for history among the partitions that have no retention of their own. Any
 * thread; its lock is taken last.
 *
 * <p>All partitions have the same <i>share</i>: the largest size at which their histories fit
 * together. A history that is shorter leaves the rest to the others, so busy topics shorten only
 * the longest histories. Each partition reports its size, and applies the share itself, when it
 * begins a chunk and in the maintenance round. Nobody has to visit all topics for that.
 *
 * <p>A growing history asks for twice its size. Otherwise histories that had just been shortened
 * would seem to fit, and the share would swing between too little and no limit.
 */
public final class HistoryBudget {
  /** Demands are counted in four classes for each power of two. */
  private static final int CLASS_BITS = 2;

  /** The share is computed again after this fraction of the limit has been published. */
  private static final int UPDATE_DIVISOR = 64;

  /** The rare paths, which the simulations must reach. */
  public enum Path {
    SHORTENED_TO_SHARE,
    EMPTIED_BEYOND_LIMIT
  }

  private final long limitBytes;

  @GuardedBy("this")
  private final int[] counts = new int[Long.SIZE << CLASS_BITS];

  @GuardedBy("this")
  private final long[] sums = new long[Long.SIZE << CLASS_BITS];

  @GuardedBy("this")
  private int partitions;

  @GuardedBy("this")
  private long publishedBytes;

  @GuardedBy("this")
  private long updatedAtBytes;

  /** These are written under the lock. */
  private volatile long usedBytes;

  private volatile long shareBytes;
  private volatile long equalShareBytes;

  public HistoryBudget(long limitBytes) {
    this.limitBytes = limitBytes;
    this.shareBytes = limitBytes;
    this.equalShareBytes = limitBytes;
  }

  public long limitBytes() {
    return limitBytes;
  }

  /** Returns the sum of the sizes that the partitions have last reported. */
  public long usedBytes() {
    return usedBytes;
  }

  public boolean isExceeded() {
    return usedBytes > limitBytes;
  }

  public long shareBytes() {
    return shareBytes;
  }

  /** Returns what the share would be if all histories grew. */
  long equalShareBytes() {
    return equalShareBytes;
  }

  /**
   * Replaces a partition's last report.
   *
   * @param grownBytes by how much its history has changed
   * @param appendedBytes what has been published to it since
   * @return what has been published to all partitions so far
   */
  public synchronized long report(
      long oldDemand, long demand, long grownBytes, long appendedBytes) {
    count(oldDemand, -1);
    count(demand, 1);
    long used = usedBytes;
    usedBytes = used + grownBytes;
    publishedBytes += appendedBytes;
    if (publishedBytes - updatedAtBytes > limitBytes / UPDATE_DIVISOR) {
      update();
    }
    return publishedBytes;
  }

  @GuardedBy("this")
  private void count(long demand, int sign) {
    if (demand > 0) {
      int power = Long.SIZE - 1 - Long.numberOfLeadingZeros(demand);
      int shift = Math.max(0, power - CLASS_BITS);
      int index = (shift << CLASS_BITS) + (int) (demand >> shift);
      counts[index] += sign;
      sums[index] += sign * demand;
      partitions += sign;
    }
  }

  /** Checks that it counts exactly these topics and the light ones. Call it between two steps. */
  public void checkInvariants(Collection<BrokerTopic> topics, long lightBytes) {
    long reported =
        lightBytes
            + topics.stream()
                .flatMap(topic -> topic.partitions().stream())
                .mapToLong(Partition::sharedHistoryBytes)
                .sum();
    if (reported != usedBytes) {
      throw new AssertionError("history counts " + usedBytes + " bytes, but has " + reported);
    }
  }

  /** Computes the share again. */
  public synchronized void update() {
    updatedAtBytes = publishedBytes;
    equalShareBytes = limitBytes / Math.max(1, partitions);
    long left = limitBytes;
    int waiting = partitions;
    for (int i = 0; waiting > 0; i++) {
      if (counts[i] > 0 && sums[i] / counts[i] > left / waiting) {
        shareBytes = left / waiting;
        return;
      }
      left -= sums[i];
      waiting -= counts[i];
    }
    shareBytes = limitBytes;
  }
}
