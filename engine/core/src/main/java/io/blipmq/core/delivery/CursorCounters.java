package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.port.SparseNumbers;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.RowPosition;
import org.jspecify.annotations.Nullable;

/** Counts a cursor's deliveries and losses since the start. Guarded by the subscription's lock. */
final class CursorCounters {
  private static final Logger LOG = Logger.of(CursorCounters.class);

  private final Subscription subscription;
  private final StallTracker stalls;
  private final BrokerTopic topic;
  private final int partition;
  long delivered;
  long acknowledged;
  long redelivered;
  long expired;
  long dropped;
  long lost;
  long deadLettered;

  CursorCounters(Subscription subscription, StallTracker stalls, Partition partition) {
    this.subscription = subscription;
    this.stalls = stalls;
    this.topic = partition.topic();
    this.partition = partition.index();
  }

  void pack(SparseNumbers packed) {
    packed.add(delivered);
    packed.add(acknowledged);
    packed.add(redelivered);
    packed.add(expired);
    packed.add(dropped);
    packed.add(lost);
    packed.add(deadLettered);
  }

  void unpack(SparseNumbers.Reader packed) {
    delivered = packed.next();
    acknowledged = packed.next();
    redelivered = packed.next();
    expired = packed.next();
    dropped = packed.next();
    lost = packed.next();
    deadLettered = packed.next();
  }

  RowPosition.Counters snapshot() {
    return new RowPosition.Counters(
        delivered, acknowledged, redelivered, expired, dropped, lost, deadLettered);
  }

  void restore(RowPosition.Counters from) {
    delivered = from.delivered();
    acknowledged = from.acknowledged();
    redelivered = from.redelivered();
    expired = from.expired();
    dropped = from.dropped();
    lost = from.lost();
    deadLettered = from.deadLettered();
  }

  void countDelivered(int messages) {
    if (messages > 0) {
      delivered += messages;
      topic.tally().delivered(messages);
    }
  }

  void countAcknowledged(long messages) {
    stalls.end();
    stalls.succeeded(messages);
    acknowledged += messages;
  }

  /** Counts a message that ends undelivered, if its outcome has a counter. */
  void countPassedOver(Outcome outcome) {
    DropReason reason = dropReason(outcome);
    if (reason == DropReason.EXPIRED) {
      expired++;
      tell(reason, 1);
    } else if (reason != null) {
      countDropped(reason, 1);
    }
  }

  /** Returns the counter of a message that ends undelivered; null if it has none. */
  static @Nullable DropReason dropReason(Outcome outcome) {
    return switch (outcome) {
      case EXPIRED -> DropReason.EXPIRED;
      case CAPACITY -> DropReason.CAPACITY;
      case RETENTION -> DropReason.RETENTION;
      default -> null;
    };
  }

  void countDropped(DropReason reason, long messages) {
    dropped += messages;
    tell(reason, messages);
    if (messages > 0
        && subscription.named()
        && !subscription.pattern().isEmpty()
        && !subscription.services().journaled()
        && !topic.hasDeadLetters()) {
      subscription.failureLog().skipped(topic.name(), reason);
    }
  }

  private void tell(DropReason reason, long messages) {
    subscription.services().tally().dropped(reason, messages);
    topic.tally().dropped(reason, messages);
  }

  void lost(long from, long to, long messages) {
    lost += messages;

    countDropped(DropReason.DAMAGE, messages);
    LOG.error(
        "event=messages_lost topic={} partition={} subscription={} from={} to={}"
            + " messages={} reason=\"they could no longer be read from the journal\"",
        topic.name(),
        partition,
        subscription.name(),
        from,
        to - 1,
        messages);
  }

  void logUnreadable(long offset, BlipException reason) {
    LOG.error(
        "event=backlog_unreadable topic={} partition={} subscription={} offset={}"
            + " reason=\"{}\" retrying every second",
        topic.name(),
        partition,
        subscription.name(),
        offset,
        reason.getMessage());
  }
}
