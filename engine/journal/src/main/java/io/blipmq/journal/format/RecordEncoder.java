package io.blipmq.journal.format;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.OutcomeUpdate;
import io.blipmq.core.port.Varints;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/**
 * Encodes the payload of a record: type, version and body. Not thread-safe, except for {@link
 * #bytes}. Topic, partition and subscription numbers are u32, and counters that can grow larger are
 * u64. Lists and texts begin with their length as u32.
 */
public final class RecordEncoder {
  private static final int DURATION_BYTES = Long.BYTES + Integer.BYTES;
  private static final int PUBLISH_BYTES = 2 * Integer.BYTES + 3 * Long.BYTES + Integer.BYTES;

  private final StoredMessageEncoder messages = new StoredMessageEncoder();

  /** Returns the number of bytes that {@link #encode} writes. */
  public static long bytes(LogRecord record) {
    return RecordDescriptor.PREFIX_BYTES
        + switch (record) {
          case LogRecord.Publish publish ->
              publishBytes(publish.messages())
                  + (publish.dedupMillis() == 0 ? 0 : Long.BYTES)
                  + (publish.arrival() == 0 ? 0 : Long.BYTES);
          case LogRecord.Delay delay ->
              2 * Integer.BYTES
                  + 4 * Long.BYTES
                  + StoredMessageEncoder.bytes(delay.message())
                  + (delay.offset() == 0 ? 0 : Integer.BYTES + Long.BYTES);
          case LogRecord.DelayedPositions delayed ->
              Integer.BYTES + (long) RecordDescriptor.POSITION_BYTES * delayed.positions().size();
          case LogRecord.Release release ->
              2 * Integer.BYTES
                  + 2 * Long.BYTES
                  + StoredMessageEncoder.bytes(release.message())
                  + (version(release) == 1 ? 0 : Long.BYTES);
          case LogRecord.Settle settle ->
              3 * Integer.BYTES
                  + listBytes(settle.ranges())
                  + (settle.outcomes() == null
                      ? Long.BYTES
                      : Varints.bytes(settle.floor()) + settle.outcomes().bytes())
                  + RecordTail.bytes(RecordTail.of(settle));
          case LogRecord.TopicCreated created ->
              Integer.BYTES
                  + TextEncoder.bytes(created.name())
                  + optionBytes(created.options())
                  + 1
                  + 2 * Long.BYTES
                  + RecordTail.bytes(created.settings().toMap())
                  + RecordTail.bytes(RecordTail.ofTopic(created.name()))
                  + RecordTail.bytes(RecordTail.ofLap(created.lap()));
          case LogRecord.TopicAltered altered ->
              Integer.BYTES
                  + optionBytes(altered.options())
                  + RecordTail.bytes(altered.settings().toMap());
          case LogRecord.TopicDeleted deleted -> Integer.BYTES + Long.BYTES;
          case LogRecord.TopicPurged purged -> Integer.BYTES + listBytes(purged.before());
          case LogRecord.MessageFilterChanged changed ->
              Integer.BYTES + TextEncoder.bytes(changed.filter());
          case LogRecord.SubscriptionPaused ignored -> Integer.BYTES + 1;
          case LogRecord.SubscriptionAltered altered ->
              Integer.BYTES + RecordTail.bytes(altered.settings());
          case LogRecord.DelayCancelled ignored -> Long.BYTES;
          case LogRecord.SubscriptionOpened opened ->
              Integer.BYTES
                  + TextEncoder.bytes(opened.pattern())
                  + TextEncoder.bytes(opened.name())
                  + TextEncoder.bytes(opened.filter())
                  + RecordTail.bytes(RecordTail.ofLap(opened.lap()));
          case LogRecord.SubscriptionClosed ignored -> Integer.BYTES;
          case LogRecord.FilterAdded added -> Integer.BYTES + TextEncoder.bytes(added.filter());
          case LogRecord.FilterRemoved gone -> Integer.BYTES + TextEncoder.bytes(gone.filter());
          case LogRecord.TablePut put ->
              TextEncoder.bytes(put.table())
                  + TextEncoder.bytes(put.key())
                  + StoredMessageEncoder.bytes(put.value());
          case LogRecord.TableRemoved gone ->
              TextEncoder.bytes(gone.table()) + TextEncoder.bytes(gone.key());
          case LogRecord.CheckpointBegin ignored -> 2 * Integer.BYTES + 2 * Long.BYTES;
          case LogRecord.CheckpointEnd ignored -> Long.BYTES;
          case LogRecord.Applied ignored -> 2 * Long.BYTES + Integer.BYTES;
          case LogRecord.PartitionState state ->
              2 * Integer.BYTES
                  + 3 * Long.BYTES
                  + listBytes(state.landmarks())
                  + (version(state) > 1 ? Long.BYTES + listBytes(state.creationTimes()) : 0)
                  + (version(state) > 2 ? listBytes(state.arrivals()) : 0)
                  + (version(state) > 3 ? Long.BYTES : 0)
                  + RecordTail.bytes(RecordTail.ofUnlogged(state.unlogged()));
          case LogRecord.History history ->
              2 * Integer.BYTES + Long.BYTES + listBytes(history.read());
          case LogRecord.ProducerState state -> 2 * Long.BYTES + listBytes(state.stored());
          case LogRecord.Stamped ignored -> 2 * Integer.BYTES + 2 * Long.BYTES;
          case LogRecord.AttemptRows attempts ->
              3 * Integer.BYTES
                  + 1
                  + Long.BYTES
                  + listBytes(attempts.rows())
                  + (attempts.seeks() == 0 ? 0 : Integer.BYTES);
          case LogRecord.DedupIds known -> listBytes(known.ids());
        };
  }

  private static long publishBytes(List<Message> messages) {
    long bytes = PUBLISH_BYTES;
    for (int i = 0; i < messages.size(); i++) {
      bytes += StoredMessageEncoder.bytes(messages.get(i));
    }
    return bytes;
  }

  private static long listBytes(List<Long> numbers) {
    return Integer.BYTES + (long) Long.BYTES * numbers.size();
  }

  private static int optionBytes(TopicOptions options) {
    return Integer.BYTES
        + 1
        + (options.retention().isPresent() ? 2 * Long.BYTES + DURATION_BYTES : 0)
        + DURATION_BYTES
        + 1
        + Integer.BYTES
        + 1;
  }

  public void encode(LogRecord record, ByteBuffer target) {
    switch (record) {
      case LogRecord.Publish publish -> encode(publish, target);
      case LogRecord.Delay delay when delay.offset() != 0 -> encodeStored(delay, target);
      case LogRecord.Delay delay -> encode(delay, target);
      case LogRecord.DelayedPositions delayed -> encode(delayed, target);
      case LogRecord.Release release -> encode(release, target);
      case LogRecord.Settle settle -> encode(settle, target);
      case LogRecord.TopicCreated created -> {
        begin(RecordDescriptor.TOPIC_CREATED, target).putInt(created.topic());
        TextEncoder.encode(created.name(), target);
        encode(created.options(), target);
        target
            .put(OptionCodes.of(created.origin()))
            .putLong(created.firstOffset())
            .putLong(created.dedupMillis());
        RecordTail.encode(created.settings().toMap(), target);
        RecordTail.encode(RecordTail.ofTopic(created.name()), target);
        RecordTail.encode(RecordTail.ofLap(created.lap()), target);
      }
      case LogRecord.TopicAltered altered -> {
        begin(RecordDescriptor.TOPIC_ALTERED, target).putInt(altered.topic());
        encode(altered.options(), target);
        RecordTail.encode(altered.settings().toMap(), target);
      }
      case LogRecord.TopicDeleted deleted ->
          begin(RecordDescriptor.TOPIC_DELETED, target)
              .putInt(deleted.topic())
              .putLong(deleted.nextOffset());
      case LogRecord.TopicPurged purged -> {
        begin(RecordDescriptor.TOPIC_PURGED, target).putInt(purged.topic());
        encode(purged.before(), target);
      }
      case LogRecord.SubscriptionAltered altered ->
          RecordTail.encode(
              altered.settings(),
              begin(RecordDescriptor.SUBSCRIPTION_ALTERED, target).putInt(altered.subscription()));
      case LogRecord.MessageFilterChanged changed -> {
        begin(RecordDescriptor.MESSAGE_FILTER_CHANGED, target).putInt(changed.subscription());
        TextEncoder.encode(changed.filter(), target);
      }
      case LogRecord.SubscriptionPaused paused ->
          begin(RecordDescriptor.SUBSCRIPTION_PAUSED, target)
              .putInt(paused.subscription())
              .put((byte) (paused.paused() ? 1 : 0));
      case LogRecord.DelayCancelled cancelled ->
          begin(RecordDescriptor.DELAY_CANCELLED, target).putLong(cancelled.delayed());
      case LogRecord.SubscriptionOpened opened -> {
        begin(RecordDescriptor.SUBSCRIPTION_OPENED, target).putInt(opened.subscription());
        TextEncoder.encode(opened.pattern(), target);
        TextEncoder.encode(opened.name(), target);
        TextEncoder.encode(opened.filter(), target);
        RecordTail.encode(RecordTail.ofLap(opened.lap()), target);
      }
      case LogRecord.SubscriptionClosed closed ->
          begin(RecordDescriptor.SUBSCRIPTION_CLOSED, target).putInt(closed.subscription());
      case LogRecord.FilterAdded added -> {
        begin(RecordDescriptor.FILTER_ADDED, target).putInt(added.subscription());
        TextEncoder.encode(added.filter(), target);
      }
      case LogRecord.FilterRemoved removed -> {
        begin(RecordDescriptor.FILTER_REMOVED, target).putInt(removed.subscription());
        TextEncoder.encode(removed.filter(), target);
      }
      case LogRecord.TablePut put -> encode(put, target);
      case LogRecord.TableRemoved removed -> encode(removed, target);
      case LogRecord.CheckpointBegin checkpoint ->
          begin(RecordDescriptor.CHECKPOINT_BEGIN, target)
              .putLong(checkpoint.number())
              .putInt(checkpoint.lastTopic())
              .putInt(checkpoint.lastSubscription())
              .putLong(checkpoint.lastDelayed());
      case LogRecord.CheckpointEnd checkpoint ->
          begin(RecordDescriptor.CHECKPOINT_END, target).putLong(checkpoint.number());
      case LogRecord.Applied applied ->
          begin(RecordDescriptor.APPLIED, target)
              .putLong(applied.term())
              .putLong(applied.index())
              .putInt(applied.count());
      case LogRecord.PartitionState state -> encode(state, target);
      case LogRecord.AttemptRows attempts -> encode(attempts, target);
      case LogRecord.History history -> {
        begin(RecordDescriptor.HISTORY, target)
            .putInt(history.topic())
            .putInt(history.partition())
            .putLong(history.first());
        encode(history.read(), target);
      }
      case LogRecord.Stamped stamped ->
          begin(RecordDescriptor.STAMPED, target)
              .putInt(stamped.topic())
              .putInt(stamped.partition())
              .putLong(stamped.fromOffset())
              .putLong(stamped.lastMillis());
      case LogRecord.DedupIds known ->
          encode(known.ids(), begin(RecordDescriptor.DEDUP_IDS, target));
      case LogRecord.ProducerState state -> {
        begin(RecordDescriptor.PRODUCER_STATE, target)
            .putLong(state.producer())
            .putLong(state.allBelow());
        encode(state.stored(), target);
      }
    }
  }

  private void encode(LogRecord.TablePut put, ByteBuffer target) {
    begin(RecordDescriptor.TABLE_PUT, put.value(), target);
    TextEncoder.encode(put.table(), target);
    TextEncoder.encode(put.key(), target);
    messages.encode(put.value(), target);
  }

  private static void encode(LogRecord.TableRemoved removed, ByteBuffer target) {
    begin(RecordDescriptor.TABLE_REMOVED, target);
    TextEncoder.encode(removed.table(), target);
    TextEncoder.encode(removed.key(), target);
  }

  /** Encodes a publish in the lowest record version that can hold its fields. */
  private void encode(LogRecord.Publish publish, ByteBuffer target) {
    boolean timed = publish.dedupMillis() != 0;
    boolean numbered = publish.arrival() != 0;
    boolean received = StoredMessageEncoder.hasBrokerTimes(publish.messages());
    target
        .put(RecordDescriptor.PUBLISH)
        .put(RecordDescriptor.publishVersion(timed, numbered, received))
        .putInt(publish.topic())
        .putInt(publish.partition())
        .putLong(publish.firstOffset())
        .putLong(publish.producer())
        .putLong(publish.sequence())
        .putInt(publish.messages().size());
    for (int i = 0; i < publish.messages().size(); i++) {
      messages.encode(publish.messages().get(i), target);
    }
    if (timed) {
      target.putLong(publish.dedupMillis());
    }
    if (numbered) {
      target.putLong(publish.arrival());
    }
  }

  private void encode(LogRecord.Delay delay, ByteBuffer target) {
    begin(RecordDescriptor.DELAY, delay.message(), target)
        .putInt(delay.topic())
        .putInt(delay.partition())
        .putLong(delay.delayed())
        .putLong(delay.dueMillis())
        .putLong(delay.producer())
        .putLong(delay.sequence());
    messages.encode(delay.message(), target);
  }

  private void encodeStored(LogRecord.Delay delay, ByteBuffer target) {
    begin(RecordDescriptor.DELAY_STORED, delay.message(), target)
        .putInt(delay.topic())
        .putInt(LogRecord.Delay.PARTITION)
        .putLong(delay.offset())
        .putLong(delay.delayed());
    messages.encode(delay.message(), target);
    target
        .putInt(delay.partition())
        .putLong(delay.dueMillis())
        .putLong(delay.producer())
        .putLong(delay.sequence());
  }

  private static void encode(LogRecord.DelayedPositions delayed, ByteBuffer target) {
    begin(RecordDescriptor.DELAYED_POSITIONS, target).putInt(delayed.positions().size());
    for (LogRecord.DelayedPositions.Position one : delayed.positions()) {
      target.putInt(one.topic()).putInt(one.partition()).putLong(one.delayed());
      target.putLong(one.offset()).putLong(one.dueMillis()).putLong(one.delayMillis());
      target.putInt(one.jobHash()).putInt(one.aliasHash()).putInt(one.keyHash());
    }
  }

  private static void encode(LogRecord.Settle settle, ByteBuffer target) {
    OutcomeUpdate outcomes = settle.outcomes();
    target
        .put(settle.whole() ? RecordDescriptor.SETTLE : RecordDescriptor.SETTLE_MORE)
        .put((byte) (outcomes == null ? 1 : 2))
        .putInt(settle.subscription())
        .putInt(settle.topic())
        .putInt(settle.partition());
    if (outcomes == null) {
      encode(settle.ranges(), target.putLong(settle.floor()));
    } else {
      Varints.put(target, settle.floor());
      encode(settle.ranges(), target);
      outcomes.encode(target);
    }
    RecordTail.encode(RecordTail.of(settle), target);
  }

  private void encode(LogRecord.Release release, ByteBuffer target) {
    target
        .put(RecordDescriptor.RELEASE)
        .put(version(release))
        .putInt(release.topic())
        .putInt(release.partition())
        .putLong(release.offset())
        .putLong(release.delayed());
    messages.encode(release.message(), target);
    if (version(release) > 1) {
      target.putLong(release.arrival());
    }
  }

  private static byte version(LogRecord.Release release) {
    if (release.message().hasBrokerTimes()) {
      return 3;
    }
    return (byte) (release.arrival() == 0 ? 1 : 2);
  }

  private static void encode(LogRecord.AttemptRows attempts, ByteBuffer target) {
    boolean sought = attempts.seeks() != 0;
    begin(sought ? RecordDescriptor.ATTEMPT_ROWS_AFTER_SEEK : RecordDescriptor.ATTEMPT_ROWS, target)
        .putInt(attempts.subscription())
        .putInt(attempts.topic())
        .putInt(attempts.partition())
        .put((byte) (attempts.reset() ? 1 : 0))
        .putLong(attempts.nextError());
    encode(attempts.rows(), target);
    if (sought) {
      target.putInt(attempts.seeks());
    }
  }

  private static void encode(LogRecord.PartitionState state, ByteBuffer target) {
    target
        .put(RecordDescriptor.PARTITION_STATE)
        .put(version(state))
        .putInt(state.topic())
        .putInt(state.partition())
        .putLong(state.nextOffset())
        .putLong(state.firstKept())
        .putLong(state.bytes());
    encode(state.landmarks(), target);
    if (version(state) > 1) {
      encode(state.creationTimes(), target.putLong(state.earliestMillis()));
    }
    if (version(state) > 2) {
      encode(state.arrivals(), target);
    }
    if (version(state) > 3) {
      target.putLong(state.leadMillis());
    }
    RecordTail.encode(RecordTail.ofUnlogged(state.unlogged()), target);
  }

  private static byte version(LogRecord.PartitionState state) {
    if (state.leadMillis() != 0) {
      return 4;
    }
    if (!state.arrivals().isEmpty()) {
      return 3;
    }
    return (byte) (state.hasTimes() ? 2 : 1);
  }

  private static void encode(List<Long> numbers, ByteBuffer target) {
    target.putInt(numbers.size());
    for (int i = 0; i < numbers.size(); i++) {
      target.putLong(numbers.get(i));
    }
  }

  private static void encode(TopicOptions options, ByteBuffer target) {
    target.putInt(options.partitions()).put((byte) (options.retention().isPresent() ? 1 : 0));
    if (options.retention().isPresent()) {
      Retention retention = options.retention().get();
      target.putLong(retention.messages()).putLong(retention.bytes());
      encode(retention.age(), target);
    }
    encode(options.defaultTtl(), target);
    target
        .put(OptionCodes.of(options.whenFull()))
        .putInt(options.capacity())
        .put(OptionCodes.of(options.overflow()));
  }

  private static void encode(Duration duration, ByteBuffer target) {
    target.putLong(duration.getSeconds()).putInt(duration.getNano());
  }

  /** Begins a record whose newest version differs only in the broker's times of its message. */
  private static ByteBuffer begin(byte type, Message message, ByteBuffer target) {
    int older = message.hasBrokerTimes() ? 0 : 1;
    return target.put(type).put((byte) (RecordDescriptor.version(type) - older));
  }

  private static ByteBuffer begin(byte type, ByteBuffer target) {
    return target.put(type).put(RecordDescriptor.version(type));
  }
}
