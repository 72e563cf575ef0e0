package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.core.topic.MemoryBudget;

/**
 * Charges the memory of one cursor's unsettled messages, which stay alive after their chunk is
 * gone. Guarded by the subscription's lock.
 *
 * <p>The messages of a run (see {@link InFlightRuns}) are charged together when the poll ends. That
 * is allowed only while they cannot make memory short, so it changes no decision.
 */
final class UnackedMemory {
  /** The memory of an entry without its message, and of a key's lane, in bytes. */
  private static final int ENTRY_BYTES = 112;

  private static final int LANE_BYTES = 330;

  /** The most that a poll may take before other threads see the charge. */
  private static final int MAX_DEFERRED_BYTES = 256 << 10;

  private final Subscription subscription;
  private long heldBytes;
  private boolean beyondShare;

  /** The bytes that the current poll has put into runs and not charged yet, and their limit. */
  private int deferredBytes;

  private int deferrableBytes;

  UnackedMemory(Subscription subscription) {
    this.subscription = subscription;
  }

  long heldBytes() {
    return heldBytes;
  }

  /** Returns whether the cursor held more than its share of memory at the last check. */
  boolean wasBeyondShare() {
    return beyondShare;
  }

  /** Returns whether the cursor still holds more than its share of memory. */
  boolean isBeyondShare() {
    if (beyondShare) {
      beyondShare = !budget().isWithinShare(heldBytes);
    }
    return beyondShare;
  }

  void charge(UnackedMessage unacked) {
    if (!unacked.charged) {
      chargeDeferred();
      unacked.charged = true;
      int overhead = overhead(unacked);
      heldBytes += overhead + unacked.message.memoryBytes();
      budget().hold(unacked.message);
      beyondShare = !budget().takeShared(overhead, heldBytes);
    }
  }

  void release(UnackedMessage unacked) {
    if (unacked.charged) {
      unacked.charged = false;
      int overhead = overhead(unacked);
      heldBytes -= overhead + unacked.message.memoryBytes();
      budget().release(unacked.message);
      budget().release(overhead);
    }
  }

  /** Returns whether the current poll has deferred a charge. */
  boolean isDeferring() {
    return deferredBytes > 0;
  }

  /** Defers a message's charge until {@link #chargeDeferred}; false if it cannot join a run. */
  boolean defer(Message message) {
    if (MemoryBudget.isChargedOnce(message)) {
      return false;
    }
    int bytes = ENTRY_BYTES + message.memoryBytes();
    if (deferredBytes + bytes > deferrableBytes) {
      chargeDeferred();
      long room = Math.min(MAX_DEFERRED_BYTES, budget().bytesUntilShort());
      if (bytes > room) {
        return false;
      }
      deferrableBytes = (int) room;
    }
    deferredBytes += bytes;
    return true;
  }

  void chargeDeferred() {
    if (deferredBytes > 0) {
      heldBytes += deferredBytes;
      beyondShare = !budget().takeShared(deferredBytes, heldBytes);
      deferredBytes = 0;
      deferrableBytes = 0;
    }
  }

  /** Releases messages of a run, given their number and the sum of their own memory. */
  void releaseRun(long count, long messageBytes) {
    long bytes = count * ENTRY_BYTES + messageBytes;
    heldBytes -= bytes;
    budget().release(bytes);
  }

  private int overhead(UnackedMessage unacked) {
    return ENTRY_BYTES + (subscription.laneKey(unacked.message) == null ? 0 : LANE_BYTES);
  }

  private MemoryBudget budget() {
    return subscription.services().budget();
  }
}
