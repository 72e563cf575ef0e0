package io.blipmq.core.delivery;

import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.MemoryBudget;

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
    subscription.services().pages().countUnacked(more);
    exceeded = subscription.services().journaled() && !budget().mayHoldUnsettled(bytes);
  }

  void release(long less) {
    bytes -= less;
    subscription.services().pages().countUnacked(-less);
  }

  /** Returns whether a consumer that holds a message must settle it before it gets another. */
  boolean isExceeded() {
    if (exceeded) {
      exceeded = !budget().mayHoldUnsettled(bytes);
    }
    if (exceeded && !waiting) {
      waiting = true;
      subscription
          .services()
          .timers()
          .schedule(this, subscription.services().nanos() + RETRY_NANOS);
    }
    return exceeded;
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
