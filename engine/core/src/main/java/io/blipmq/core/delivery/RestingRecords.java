package io.blipmq.core.delivery;

import io.blipmq.core.delivery.attempt.AttemptStore;
import io.blipmq.core.delivery.outcome.SettlementRecorder;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.runtime.SortedIds;
import io.blipmq.core.topic.RowPosition;
import io.blipmq.core.topic.TopicRow;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a subscription's positions in resting topics to the journal: those that a new
 * subscription, a new filter or a seek has set, and all of them in a checkpoint. Guarded by the
 * subscription's lock.
 */
final class RestingRecords implements SettlementRecorder.Resting {
  private static final int PER_ROUND = 1_024;

  private final Subscription subscription;

  /** The topics of the round under way. None of them can begin to rest until it has ended. */
  private final Set<Integer> writing = new HashSet<>(0);

  RestingRecords(Subscription subscription) {
    this.subscription = subscription;
  }

  @Override
  public boolean isEmpty() {
    return subscription.resting.unrecorded.isEmpty();
  }

  boolean isWriting(Cursor cursor) {
    return !writing.isEmpty() && writing.contains(cursor.brokerTopic().id());
  }

  @Override
  public List<LogRecord> nextRecords() {
    if (isEmpty()) {
      return List.of();
    }
    SortedIds unrecorded = subscription.resting.unrecorded;
    List<LogRecord> records = new ArrayList<>();
    while (!unrecorded.isEmpty()
        && writing.size() < subscription.services().environment().limit(PER_ROUND)) {
      int topic = unrecorded.first();
      unrecorded.remove(0, topic);
      writing.add(topic);
      append(subscription.resting.rows.row(topic), records::add);
    }
    return List.copyOf(records);
  }

  @Override
  public void answered(boolean refused) {
    if (refused && !writing.isEmpty()) {
      Set<Integer> resting = new HashSet<>(writing);
      for (Cursor cursor : subscription.cursors()) {
        if (resting.remove(cursor.brokerTopic().id())) {
          subscription.journal().changedAtRest(cursor);
        }
      }
      for (int topic : resting) {
        subscription.resting.unrecorded.remove(0, topic);
        subscription.resting.unrecorded.add(0, topic);
      }
    }
    writing.clear();
  }

  /** Appends the records of the subscription's position in a row, if there is one. */
  void append(@Nullable TopicRow row, Consumer<LogRecord> log) {
    RowPosition position = row == null ? null : row.position(subscription.id());
    if (row != null && position != null) {
      appendSeeks(row.id(), position.seeks(), log);
      log.accept(position.record(row.id()));
    }
  }

  void appendSeeks(int topic, int seeks, Consumer<LogRecord> log) {
    AttemptStore attempts = subscription.attempts();
    if (attempts != null && seeks != 0) {
      log.accept(attempts.seeks(topic, seeks));
    }
  }
}
