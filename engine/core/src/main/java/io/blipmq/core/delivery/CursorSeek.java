package io.blipmq.core.delivery;

import io.blipmq.api.StartPosition;
import io.blipmq.core.delivery.outcome.SettledOffsets;
import io.blipmq.core.delivery.status.SeekPreview;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;

/** Moves a cursor, or works out what a move would do. Use it under the subscription's lock. */
record CursorSeek(Cursor cursor, Subscription subscription, Partition partition, Backlog backlog) {
  CursorSeek(Cursor cursor) {
    this(cursor, cursor.subscription, cursor.partition(), cursor.backlog());
  }

  void seek(StartPosition position) {
    switch (position) {
      case StartPosition.LastCommitted ignored -> takeBack();
      case StartPosition.Latest ignored -> reset(partition.place(Long.MAX_VALUE));
      case StartPosition.Earliest ignored -> goBack(0, 0);
      case StartPosition.Offset to -> {
        if (to.offset() >= partition.firstKept() || !subscription.services().journaled()) {
          reset(partition.place(to.offset()));
        } else {
          goBack(to.offset(), 0);
        }
      }
      case StartPosition.Time to -> {
        ReadPosition readPosition = partition.placeAt(to.time().toEpochMilli());
        if (readPosition.offset() > partition.firstKept()) {
          reset(readPosition);
        } else {
          goBack(0, readPosition.notBeforeMillis());
        }
      }
    }
  }

  /** Returns the effect that a seek to an offset would have. */
  SeekPreview preview(long offset) {
    long kept = partition.firstKept();
    long end = partition.visible();
    long at = Math.min(Math.max(offset, partition.purged()), end);
    if (at >= kept || !subscription.services().journaled()) {
      long least = Math.max(at, subscription.services().journaled() ? at : kept);
      return preview(least, least, end);
    }
    long unsettled =
        subscription.durable() ? cursor.settled().firstUnsettled(at) : backlog.position();
    return preview(Math.max(at, Math.min(kept, unsettled)), kept, end);
  }

  /**
   * Returns the effect of a seek.
   *
   * @param all from this offset on, every message would be delivered; before it, only unsettled
   *     ones
   */
  private SeekPreview preview(long to, long all, long end) {
    if (cursor.keepsSettled) {
      long again = end - all - cursor.settled().missing(all, end);
      return new SeekPreview(to, again, cursor.settled().missing(0, to));
    }
    long committed = cursor.committed();
    return new SeekPreview(to, Math.max(0, committed - to), Math.max(0, to - committed));
  }

  /**
   * Moves back to an offset, or as close to it as possible. Before the topic's retained history,
   * only this cursor's unsettled messages are sure to exist, so the others there stay settled.
   */
  private void goBack(long offset, long notBeforeMillis) {
    long kept = partition.firstKept();
    SettledOffsets before = cursor.settled();
    long unsettled = subscription.durable() ? before.firstUnsettled(offset) : backlog.position();
    ReadPosition readPosition = partition.resume(Math.max(offset, Math.min(kept, unsettled)));
    reset(new ReadPosition(readPosition.chunk(), readPosition.offset(), notBeforeMillis));
    if (readPosition.offset() < kept && subscription.durable()) {
      cursor.settled().keep(before, kept);
      cursor.takenAhead(kept - 1);
    }
  }

  void reset(ReadPosition readPosition) {
    partition.noteRead(cursor);
    long before = cursor.start;
    cursor.start = Long.MAX_VALUE;
    skipBefore(readPosition.offset());
    cursor.forgetUnsettled();
    if (subscription.attempts() != null) {
      cursor.requireAttempts().sought();
    }
    cursor.ledger().restart(readPosition.offset());
    NameFilter.sought(cursor);
    backlog.moveTo(readPosition);

    cursor.settledTo = readPosition.offset();
    cursor.start = Math.min(before, readPosition.offset());
    if (subscription.durable()) {
      subscription.journal().changed(cursor);
    }
    subscription.checkReady(cursor);
  }

  /** Records the outcomes of a seek. Settled messages before the history stay settled. */
  private void skipBefore(long offset) {
    if (!cursor.keepsSettled) {
      cursor.taken().delivered().stream()
          .filter(one -> one.offset < offset)
          .forEach(
              one -> cursor.ledger().outcomes().set(one.offset, one.offset + 1, Outcome.SKIPPED));
      cursor.taken().settleBefore(offset, true, Outcome.SKIPPED);
    }
    cursor.end(Math.min(offset, cursor.trackedFrom()), offset, Outcome.SKIPPED);
    cursor.ledger().outcomes().clearFrom(Math.max(offset, partition.firstKept()));
  }

  /** Returns all unsettled deliveries to the queue. */
  void takeBack() {
    cursor.redeliveries().takeBack();
    subscription.checkReady(cursor);
  }
}
