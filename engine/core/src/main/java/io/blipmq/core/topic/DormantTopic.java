package io.blipmq.core.topic;

import io.blipmq.api.DropStats;
import io.blipmq.api.PartitionStats;
import io.blipmq.api.Rates;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import java.util.List;

/**
 * An automatically created topic whose few unread messages are only in the log. It holds no more
 * than a checkpoint stores, and so takes about a quarter of a topic's memory. Immutable.
 *
 * @param first the offset of its first message
 * @param next the offset after its last message
 * @param bytes the memory that the messages would take
 * @param oldestMillis when the first message was created, in milliseconds since 1970
 * @param newestMillis when the last message was created
 * @param removedArrival the arrival number of the last message before the first; negative if
 *     unknown
 * @param removedMoment when that message was removed, by {@link ArrivalClock#moment}
 * @param lastArrival the arrival number of its last message
 */
public record DormantTopic(
    int id,
    int lap,
    String name,
    long first,
    long next,
    long bytes,
    long oldestMillis,
    long newestMillis,
    long removedArrival,
    long removedMoment,
    long lastArrival)
    implements TopicEntry {
  /** A topic with more messages than this stays awake. */
  static final int MAX_MESSAGES = 64;

  /** Returns the record that recreates this topic. */
  public LogRecord.TopicCreated created() {
    return new LogRecord.TopicCreated(
            id, name, TopicOptions.defaults(), LogRecord.TopicOrigin.IMPLICIT, first, 0)
        .inLap(lap);
  }

  @Override
  public long endOffset() {
    return next;
  }

  /** Returns the record of its partition's state. */
  public LogRecord.PartitionState state() {
    List<Long> landmarks =
        next - first == 1
            ? List.of(first, 0L, newestMillis)
            : List.of(first, 0L, oldestMillis, next - 1, 0L, newestMillis);
    List<Long> marks =
        removedArrival < 0
            ? List.of(next, lastArrival)
            : List.of(first, removedArrival, next, lastArrival);
    return new LogRecord.PartitionState(
        id, 0, next, first, bytes, landmarks, oldestMillis, List.of(), marks, 0);
  }

  /** Returns how strongly the log's messages up to an offset are still needed. */
  public LogNeeds.Need need(long last) {
    return last < first ? LogNeeds.Need.NONE : LogNeeds.Need.UNREAD_HISTORY;
  }

  /** Returns its statistics, with counters at zero as after a restart. */
  public TopicStats stats() {
    return new TopicStats(
        name,
        TopicOptions.defaults(),
        List.of(new PartitionStats(0, first, next, 0, 0)),
        0,
        0,
        DropStats.NONE,
        Rates.NONE,
        List.of());
  }
}
