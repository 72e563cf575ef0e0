package io.blipmq.core.subscription;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.topic.DropReason;

/** Counts a cursor's deliveries and losses since the start. Guarded by the subscription's lock. */
public final class CursorCounters {
  private static final Logger LOG = Logger.of(CursorCounters.class);

  private final Cursor cursor;
  public long delivered;
  public long acknowledged;
  public long redelivered;
  public long expired;
  public long dropped;
  public long lost;
  public long deadLettered;

  CursorCounters(Cursor cursor) {
    this.cursor = cursor;
  }

  void countDelivered(int messages) {
    if (messages > 0) {
      delivered += messages;
      cursor.brokerTopic().tally().delivered(messages);
    }
  }

  void countAcknowledged(long messages) {
    cursor.subscription.answered();
    cursor.subscription.stalls.succeeded(messages);
    acknowledged += messages;
  }

  void countExpired() {
    expired++;
    tell(DropReason.EXPIRED, 1);
  }

  void countDropped(DropReason reason, long messages) {
    dropped += messages;
    tell(reason, messages);
  }

  private void tell(DropReason reason, long messages) {
    cursor.subscription.services().tally().dropped(reason, messages);
    cursor.brokerTopic().tally().dropped(reason, messages);
  }

  void lost(long from, long to, long messages) {
    lost += messages;

    countDropped(DropReason.DAMAGE, messages);
    LOG.error(
        "event=messages_lost topic={} partition={} subscription={} from={} to={}"
            + " messages={} reason=\"they could no longer be read from the journal\"",
        cursor.topic(),
        cursor.partitionIndex(),
        cursor.subscription.name(),
        from,
        to - 1,
        messages);
  }

  void logUnreadable(long offset, BlipException reason) {
    LOG.error(
        "event=backlog_unreadable topic={} partition={} subscription={} offset={}"
            + " reason=\"{}\" retrying every second",
        cursor.topic(),
        cursor.partitionIndex(),
        cursor.subscription.name(),
        offset,
        reason.getMessage());
  }
}
