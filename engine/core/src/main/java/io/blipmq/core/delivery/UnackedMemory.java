package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.delivery.attempt.Failure;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.core.topic.memory.Share;

/**
 * Charges the memory of one cursor's unsettled messages, which stay alive after their chunk is
 * gone. Guarded by the subscription's lock.
 *
 * <p>The messages of a run (consecutive deliveries without entries) are charged together when the
 * poll ends. That is allowed only while they cannot make memory short, so it changes no decision.
 */
final class UnackedMemory {
  /** The memory of an entry without its message, and of a key's lane, in bytes. */
  private static final int ENTRY_BYTES = 112;

  private static final int LANE_BYTES = 330;

  /** The most that a poll may take before other threads see the charge. */
  private static final int MAX_UNCHARGED_BYTES = 256 << 10;

  /** Positions cannot shrink any further, so they may take this many times a cursor's share. */
  private static final int POSITION_SHARES = 4;

  private final Subscription subscription;
  private long heldBytes;
  private boolean beyondShare;

  /** The memory of the cursor's positions, and of their retries, which their table charges. */
  private long positionBytes;

  private long retryBytes;

  /** The bytes that the current poll has put into runs and not charged yet, and their limit. */
  private int unchargedBytes;

  private int maxUnchargedBytes;

  UnackedMemory(Subscription subscription) {
    this.subscription = subscription;
  }

  long heldBytes() {
    return heldBytes + positionBytes + retryBytes;
  }

  private long sharedBytes() {
    return heldBytes + (positionBytes + retryBytes) / POSITION_SHARES;
  }

  /** Sets the memory of the cursor's positions. */
  void chargePositions(long bytes, int retries) {
    long more = bytes - positionBytes;
    positionBytes = bytes;
    retryBytes = (long) retries * Attempts.BYTES;
    beyondShare |= !budget().takeShared(more, sharedBytes());
  }

  /** Returns whether messages that wait should leave their payloads in the journal. */
  boolean isCrowded() {
    boolean ample = budget().pressure() == MemoryPressure.NONE;
    return heldBytes
        > budget().bytes(ample ? Share.WAITING_PAYLOADS : Share.WAITING_PAYLOADS_WHEN_SHORT);
  }

  /** Returns whether a position may become an entry. Positions must not keep each other waiting. */
  boolean mayReadBack() {
    return budget().isWithinShare(heldBytes);
  }

  /** Like {@link #mayReadBack}, for a position that no consumer needs yet. */
  boolean mayReadAhead() {
    return heldBytes < 2 * budget().bytes(Share.WAITING_PAYLOADS) && mayReadBack();
  }

  /** Keeps the last error of an entry in memory. */
  void keepFailure(UnackedMessage unacked, Failure failure) {
    release(unacked);
    unacked.failure = failure;
    charge(unacked);
  }

  /** Returns whether the cursor held more than its share of memory at the last check. */
  boolean wasBeyondShare() {
    return beyondShare;
  }

  /** Returns whether the cursor still holds more than its share of memory. */
  boolean isBeyondShare() {
    if (beyondShare) {
      beyondShare = !budget().isWithinShare(sharedBytes());
    }
    return beyondShare;
  }

  void charge(UnackedMessage unacked) {
    if (!unacked.charged) {
      chargeRuns();
      unacked.charged = true;
      unacked.chargedForLane =
          subscription.named()
              && (subscription.ordersByName() || unacked.message.keyOrNull() != null);
      int overhead = overhead(unacked);
      int bytes = overhead + unacked.message.memoryBytes();
      heldBytes += bytes;
      budget().hold(unacked.message);
      beyondShare = !budget().takeShared(overhead, sharedBytes());
      subscription.admission.share.add(bytes);
    }
  }

  void release(UnackedMessage unacked) {
    if (unacked.charged) {
      unacked.charged = false;
      int overhead = overhead(unacked);
      int bytes = overhead + unacked.message.memoryBytes();
      heldBytes -= bytes;
      subscription.admission.share.release(bytes);
      budget().release(unacked.message);
      budget().release(overhead);
    }
  }

  /** Returns whether the current poll has deferred a charge. */
  boolean hasUnchargedRuns() {
    return unchargedBytes > 0;
  }

  /** Defers a message's charge until {@link #chargeRuns}; false if it cannot join a run. */
  boolean addToRun(Message message) {
    if (MemoryBudget.isChargedOnce(message)) {
      return false;
    }
    int bytes = ENTRY_BYTES + message.memoryBytes();
    if (unchargedBytes + bytes > maxUnchargedBytes) {
      chargeRuns();
      long room = Math.min(MAX_UNCHARGED_BYTES, budget().bytesUntilShort());
      if (bytes > room) {
        return false;
      }
      maxUnchargedBytes = (int) room;
    }
    unchargedBytes += bytes;
    return true;
  }

  void chargeRuns() {
    if (unchargedBytes > 0) {
      heldBytes += unchargedBytes;
      beyondShare = !budget().takeShared(unchargedBytes, sharedBytes());
      subscription.admission.share.add(unchargedBytes);
      unchargedBytes = 0;
      maxUnchargedBytes = 0;
    }
  }

  /** Releases messages of a run, given their number and the sum of their own memory. */
  void releaseRun(long count, long messageBytes) {
    long bytes = count * ENTRY_BYTES + messageBytes;
    heldBytes -= bytes;
    subscription.admission.share.release(bytes);
    budget().release(bytes);
  }

  private int overhead(UnackedMessage unacked) {
    return ENTRY_BYTES
        + (unacked.chargedForLane ? LANE_BYTES : 0)
        + (unacked.failure == null
            ? 0
            : Attempts.BYTES + (int) MemoryBudget.textBytes(unacked.failure.detail()));
  }

  private MemoryBudget budget() {
    return subscription.services().budget();
  }
}
