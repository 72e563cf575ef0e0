package io.blipmq.core.topic.delay;

import io.blipmq.api.JobId;
import io.blipmq.api.Message;
import io.blipmq.api.Routing;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.LogRecord.DelayedPositions.Position;
import io.blipmq.core.topic.BrokerTopic;
import java.util.Comparator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One delayed message. It is due when either the wall clock or the monotonic clock gets there, so a
 * jump of the wall clock never holds it back. Guarded by the {@link DelayIndex}.
 */
final class Delayed {
  static final long NANOS_PER_MILLI = 1_000_000;

  static final Comparator<Delayed> BY_ID = (a, b) -> Long.compare(a.id, b.id);
  static final Comparator<Delayed> BY_TIME =
      (a, b) ->
          a.dueMillis == b.dueMillis
              ? Long.compare(a.id, b.id)
              : Long.compare(a.dueMillis, b.dueMillis);

  final long id;
  final Lane lane;
  final long delayMillis;
  final int jobHash;
  final int aliasHash;
  final int keyHash;

  /** The original due time, in case a clock that was set back is corrected again. */
  final long firstDueMillis;

  long dueMillis;
  long dueNanos;

  /** When this broker received or recovered the message. */
  long sinceNanos;

  /** Its offset in the hidden partition; 0 if it has none. */
  long offset;

  /** Null while only the log has the message. */
  @Nullable Message message;

  /** Whether the log has confirmed the message at its offset. */
  boolean stored;

  boolean recovered;

  /** Whether its release or cancellation waits for the log. It is then not in its lane's queue. */
  boolean ending;

  /** Whether a partition has taken over the charge for the message. */
  boolean handedOver;

  boolean removed;

  Delayed(Lane lane, Position position) {
    this.lane = lane;
    id = position.delayed();
    offset = position.offset();
    stored = offset != 0;
    firstDueMillis = position.dueMillis();
    dueMillis = position.dueMillis();
    delayMillis = position.delayMillis();
    jobHash = position.jobHash();
    aliasHash = position.aliasHash();
    keyHash = position.keyHash();
  }

  int topic() {
    return lane.topic.id();
  }

  Position position() {
    return new Position(
        topic(), lane.partition, id, offset, dueMillis, delayMillis, jobHash, aliasHash, keyHash);
  }

  /** Returns the position of a record's message. Checkpoints store the hashes. */
  static Position position(BrokerTopic topic, LogRecord.Delay record) {
    Message message = record.message();
    String key = message.keyOrNull();
    int count = topic.partitions().size();
    int partition = record.partition();
    if (partition < 0 || partition >= count) {
      partition =
          key != null ? Routing.partitionOf(key, count) : count == 1 ? 0 : LogRecord.Delay.BY_KEY;
    }
    boolean deduplicated = !message.headers().get(Message.DEDUP_ID).orElse("").isEmpty();
    long alias = JobId.alias(message);
    return new Position(
        topic.id(),
        partition,
        record.delayed(),
        record.offset(),
        record.dueMillis(),
        record.dueMillis() - record.receivedMillis(),
        hash(JobId.fingerprint(message), deduplicated ? 0 : message.createdMillis()),
        hash(alias, deduplicated || alias == 0 ? 0 : message.createdMillis()),
        Objects.hashCode(key));
  }

  /** Hashes a job's id. The time is 0 for a job that can have duplicates, whose times differ. */
  static int hash(long fingerprint, long createdMillis) {
    return Long.hashCode(fingerprint + createdMillis * 0x9E37_79B9_7F4A_7C15L);
  }
}
