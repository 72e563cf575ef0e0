package io.blipmq.core.topic.memory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The room above the memory limit for messages to partitions that hold next to none. Any thread.
 *
 * <p>Only such messages count against it, and not the state and the unsettled messages that may
 * also exceed the limit. Any message that leaves a partition's memory refills it.
 */
public final class MessageReserve {
  private final MemoryBudget budget;
  private final AtomicLong taken = new AtomicLong();

  MessageReserve(MemoryBudget budget) {
    this.budget = budget;
  }

  /**
   * Charges a message if it fits. Partitions that hold a few messages share half of the reserve,
   * and the rest is for those that hold none.
   *
   * @param heldBytes the memory of the partition's messages that cannot give way
   */
  public boolean tryTake(long bytes, long heldBytes) {
    long size = budget.reserveBytes();
    long room = heldBytes == 0 ? size : heldBytes < size / 4 ? size / 2 : 0;
    long above = Math.clamp(budget.usedBytes() + bytes - budget.ceilingBytes(), 0, bytes);
    if (taken.addAndGet(above) > room || !budget.fitsMargin(bytes - size)) {
      refill(above);
      return false;
    }
    budget.take(bytes);
    return true;
  }

  /** Whether messages use the reserve, because nothing could give way for them. */
  public boolean isInUse() {
    return taken.get() > 0 && budget.usedBytes() > budget.ceilingBytes();
  }

  void refill(long bytes) {
    if (taken.get() > 0) {
      taken.updateAndGet(before -> Math.max(0, before - bytes));
    }
  }
}
