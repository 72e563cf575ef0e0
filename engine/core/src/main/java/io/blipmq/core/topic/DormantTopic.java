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
 * An implicit topic that only waits for somebody to read its few messages, which are in the log. It
 * holds no more than a checkpoint would say of the topic, and so takes about a quarter of the
 * memory. Immutable.
 *
 * @param first the offset of its first message
 * @param next the offset behind its last message
 * @param bytes what the messages would take in memory
 * @param oldestMillis when the first message was created, in milliseconds since 1970
 * @param newestMillis when the last message was created
 */
public record DormantTopic(
    int id, String name, long first, long next, long bytes, long oldestMillis, long newestMillis)
    implements TopicEntry {
  /** A topic with more messages than this is worth its memory. */
  static final int MAX_MESSAGES = 64;

  /** The record that creates it again. */
  public LogRecord.TopicCreated created() {
    return new LogRecord.TopicCreated(
        id, name, TopicOptions.defaults(), LogRecord.TopicOrigin.IMPLICIT, first, 0);
  }

  /** The record that says where its partition stands. */
  public LogRecord.PartitionState state() {
    List<Long> landmarks =
        next - first == 1
            ? List.of(first, 0L, newestMillis)
            : List.of(first, 0L, oldestMillis, next - 1, 0L, newestMillis);
    return new LogRecord.PartitionState(id, 0, next, first, bytes, landmarks);
  }

  /** Who may still ask the log for messages up to an offset. */
  public LogNeeds.Need need(long last) {
    return last < first ? LogNeeds.Need.NONE : LogNeeds.Need.UNREAD_HISTORY;
  }

  /** Its figures, as after a restart. */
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
