package io.blipmq.core.delivery;

import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.memory.MemoryBudget;

/**
 * Limits the unsettled messages of a whole subscription while memory is short. Guarded by the
 * subscription's lock. Its timer lets the consumers try again, because others may have freed
 * memory.
 *
 * <p>A message in flight stays in memory, since the protocol may have to send it again. So the
 * payloads of a stalled reader give way by not being delivered: they wait in the journal. The share
 * of each cursor (see {@link UnackedMemory}) is not enough, because a pattern has many cursors.
 */
final class UnackedShare extends Timeout {
  private static final long RETRY_NANOS = 1_000_000_000;

  private final Subscription subscription;
  private long bytes;

  /** The part of the bytes that the subscription may hold however full memory is. */
  private long minimumBytes;

  private boolean exceeded;
  private boolean waiting;

  UnackedShare(Subscription subscription) {
    this.subscription = subscription;
  }

  /** Returns the memory of the unsettled messages, without positions. */
  long bytes() {
    return bytes;
  }

  void add(long more) {
    bytes += more;
    countMinimum(Math.max(minimumBytes, Math.max(more, budget().reserveBytes() / 4)));
    exceeded = subscription.services().journaled() && !budget().mayHoldUnsettled(bytes);
  }

  void release(long less) {
    long before = bytes;
    bytes -= less;
    countMinimum(minimumBytes);
    subscription.backlogs().settled(before);
  }

  private void countMinimum(long maxBytes) {
    long change = Math.min(bytes, maxBytes) - minimumBytes;
    if (change != 0) {
      minimumBytes += change;
      subscription.services().pages().countMinimum(change);
    }
  }

  /** Returns whether a consumer that holds a message must settle it before it gets another. */
  boolean isExceeded() {
    if (exceeded) {
      exceeded = !budget().mayHoldUnsettled(bytes);
    }
    TailMemberships tails = subscription.tails;
    boolean tooMuch = exceeded || (tails != null && tails.holdsTooManyCursors());
    if (tooMuch && !waiting) {
      waiting = true;
      subscription
          .services()
          .timers()
          .schedule(this, subscription.services().nanos() + RETRY_NANOS);
    }
    return tooMuch;
  }

  @Override
  protected void fire() {
    subscription.lock.run(() -> {
      waiting = false;
      if (subscription.hasConsumers() && !isExceeded()) {
        subscription.consumers.all().forEach(ConsumerState::signalPollers);
      }
    });
  }

  private MemoryBudget budget() {
    return subscription.services().budget();
  }
}
