package io.blipmq.journal.format;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicSettings;
import io.blipmq.api.WhenFull;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.OutcomeUpdate;
import io.blipmq.core.port.Varints;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Decodes payloads to records; the inverse of {@link RecordEncoder}. Stateless. */
public final class RecordDecoder {
  private RecordDecoder() {}

  /**
   * Decodes the remaining bytes of a little-endian buffer.
   *
   * @throws MalformedRecordException for any invalid bytes
   * @throws NewerRecordException if the type or its version is unknown
   */
  public static LogRecord decode(ByteBuffer payload)
      throws MalformedRecordException, NewerRecordException {
    try {
      byte type = payload.get();
      byte version = payload.get();
      if (version < 1 || version > RecordDescriptor.version(type)) {
        throw new NewerRecordException(type, version);
      }
      LogRecord record = body(type, version, payload);
      if (payload.hasRemaining()) {
        var ignored = RecordTail.decode(payload);
      }
      return record;
    } catch (BufferUnderflowException e) {
      throw new MalformedRecordException("the payload ends too early");
    } catch (BlipException | ArithmeticException | IllegalArgumentException e) {
      throw new MalformedRecordException(String.valueOf(e.getMessage()));
    }
  }

  // style: one case for each type of record
  private static LogRecord body(byte type, byte version, ByteBuffer payload)
      throws MalformedRecordException, NewerRecordException {
    return switch (type) {
      case RecordDescriptor.PUBLISH -> publish(version, payload);
      case RecordDescriptor.DELAY ->
          new LogRecord.Delay(
              payload.getInt(),
              version == 1 ? LogRecord.Delay.BY_KEY : payload.getInt(),
              payload.getLong(),
              payload.getLong(),
              payload.getLong(),
              payload.getLong(),
              StoredMessageDecoder.decode(payload));
      case RecordDescriptor.RELEASE ->
          new LogRecord.Release(
              payload.getInt(),
              payload.getInt(),
              payload.getLong(),
              payload.getLong(),
              StoredMessageDecoder.decode(payload),
              version == 1 ? 0 : payload.getLong());
      case RecordDescriptor.SETTLE, RecordDescriptor.SETTLE_MORE ->
          RecordTail.complete(
              new LogRecord.Settle(
                  payload.getInt(),
                  payload.getInt(),
                  payload.getInt(),
                  type == RecordDescriptor.SETTLE,
                  version == 1 ? payload.getLong() : Varints.get(payload),
                  numbers(payload),
                  version == 1 ? null : OutcomeUpdate.decode(payload)),
              payload);
      case RecordDescriptor.DELAY_STORED -> storedDelay(payload);
      case RecordDescriptor.DELAYED_POSITIONS -> positions(payload);
      case RecordDescriptor.TOPIC_CREATED -> topicCreated(version, payload);
      case RecordDescriptor.TOPIC_ALTERED ->
          new LogRecord.TopicAltered(
              payload.getInt(),
              options(version, payload),
              TopicSettings.of(RecordTail.decode(payload)));
      case RecordDescriptor.TOPIC_DELETED ->
          new LogRecord.TopicDeleted(payload.getInt(), version < 2 ? 0 : payload.getLong());
      case RecordDescriptor.TOPIC_PURGED ->
          new LogRecord.TopicPurged(payload.getInt(), numbers(payload));
      case RecordDescriptor.SUBSCRIPTION_PAUSED ->
          new LogRecord.SubscriptionPaused(payload.getInt(), payload.get() != 0);
      case RecordDescriptor.SUBSCRIPTION_ALTERED, RecordDescriptor.SUBSCRIPTION_LIMITED ->
          new LogRecord.SubscriptionAltered(payload.getInt(), RecordTail.decode(payload));
      case RecordDescriptor.DELAY_CANCELLED -> new LogRecord.DelayCancelled(payload.getLong());
      case RecordDescriptor.SUBSCRIPTION_OPENED ->
          new LogRecord.SubscriptionOpened(
              payload.getInt(),
              StoredMessageDecoder.text(payload),
              StoredMessageDecoder.text(payload),
              StoredMessageDecoder.text(payload),
              RecordTail.takeLap(RecordTail.decode(payload, RecordTail.LAP)));
      case RecordDescriptor.SUBSCRIPTION_CLOSED ->
          new LogRecord.SubscriptionClosed(payload.getInt());
      case RecordDescriptor.CHECKPOINT_BEGIN ->
          new LogRecord.CheckpointBegin(
              payload.getLong(), payload.getInt(), payload.getInt(), payload.getLong());
      case RecordDescriptor.CHECKPOINT_END -> new LogRecord.CheckpointEnd(payload.getLong());
      case RecordDescriptor.APPLIED ->
          new LogRecord.Applied(payload.getLong(), payload.getLong(), payload.getInt());
      case RecordDescriptor.PARTITION_STATE ->
          new LogRecord.PartitionState(
              payload.getInt(),
              payload.getInt(),
              payload.getLong(),
              payload.getLong(),
              payload.getLong(),
              numbers(payload),
              version == 1 ? 0 : payload.getLong(),
              version == 1 ? List.of() : numbers(payload),
              version < 3 ? List.of() : numbers(payload),
              version < 4 ? 0 : payload.getLong(),
              RecordTail.decodeUnlogged(payload));
      case RecordDescriptor.PRODUCER_STATE ->
          new LogRecord.ProducerState(payload.getLong(), payload.getLong(), numbers(payload));
      case RecordDescriptor.FILTER_ADDED ->
          new LogRecord.FilterAdded(payload.getInt(), StoredMessageDecoder.text(payload));
      case RecordDescriptor.FILTER_REMOVED ->
          new LogRecord.FilterRemoved(payload.getInt(), StoredMessageDecoder.text(payload));
      case RecordDescriptor.TABLE_PUT ->
          new LogRecord.TablePut(
              StoredMessageDecoder.text(payload),
              StoredMessageDecoder.text(payload),
              StoredMessageDecoder.decode(payload));
      case RecordDescriptor.TABLE_REMOVED ->
          new LogRecord.TableRemoved(
              StoredMessageDecoder.text(payload), StoredMessageDecoder.text(payload));
      case RecordDescriptor.ATTEMPT_ROWS, RecordDescriptor.ATTEMPT_ROWS_AFTER_SEEK ->
          attemptRows(type, payload);
      case RecordDescriptor.HISTORY ->
          new LogRecord.History(
              payload.getInt(), payload.getInt(), payload.getLong(), numbers(payload));
      case RecordDescriptor.MESSAGE_FILTER_CHANGED ->
          new LogRecord.MessageFilterChanged(payload.getInt(), StoredMessageDecoder.text(payload));
      case RecordDescriptor.STAMPED ->
          new LogRecord.Stamped(
              payload.getInt(), payload.getInt(), payload.getLong(), payload.getLong());
      case RecordDescriptor.DEDUP_IDS -> new LogRecord.DedupIds(numbers(payload));
      default -> throw new NewerRecordException(type, version);
    };
  }

  private static LogRecord publish(byte version, ByteBuffer payload)
      throws MalformedRecordException {
    int topic = payload.getInt();
    int partition = payload.getInt();
    long firstOffset = payload.getLong();
    long producer = payload.getLong();
    long sequence = payload.getLong();
    List<Message> messages = messages(payload);
    long dedupMillis = RecordDescriptor.hasDedupTime(version) ? payload.getLong() : 0;
    long arrival = RecordDescriptor.hasArrival(version) ? payload.getLong() : 0;
    return new LogRecord.Publish(
        topic, partition, firstOffset, producer, sequence, messages, dedupMillis, arrival);
  }

  private static LogRecord storedDelay(ByteBuffer payload) throws MalformedRecordException {
    int topic = payload.getInt();
    int hidden = payload.getInt();
    long offset = payload.getLong();
    if (hidden != LogRecord.Delay.PARTITION || offset == 0) {
      throw new MalformedRecordException("a delayed message at " + hidden + ":" + offset);
    }
    long id = payload.getLong();
    Message message = StoredMessageDecoder.decode(payload);
    return new LogRecord.Delay(
        topic,
        payload.getInt(),
        id,
        payload.getLong(),
        payload.getLong(),
        payload.getLong(),
        message,
        offset);
  }

  private static LogRecord positions(ByteBuffer payload) throws MalformedRecordException {
    int count = count(payload, RecordDescriptor.POSITION_BYTES);
    List<LogRecord.DelayedPositions.Position> positions = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      positions.add(
          new LogRecord.DelayedPositions.Position(
              payload.getInt(),
              payload.getInt(),
              payload.getLong(),
              payload.getLong(),
              payload.getLong(),
              payload.getLong(),
              payload.getInt(),
              payload.getInt(),
              payload.getInt()));
    }
    return new LogRecord.DelayedPositions(positions);
  }

  private static List<Message> messages(ByteBuffer payload) throws MalformedRecordException {
    int count = count(payload, StoredMessageDescriptor.FIXED_BYTES);
    if (count == 1) {
      return List.of(StoredMessageDecoder.decode(payload));
    }
    List<Message> messages = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      messages.add(StoredMessageDecoder.decode(payload));
    }
    return List.copyOf(messages);
  }

  private static List<Long> numbers(ByteBuffer payload) throws MalformedRecordException {
    int count = count(payload, Long.BYTES);
    List<Long> numbers = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      numbers.add(payload.getLong());
    }
    return numbers;
  }

  private static TopicOptions options(byte version, ByteBuffer payload)
      throws MalformedRecordException {
    int partitions = payload.getInt();
    byte kept = payload.get();
    Optional<Retention> retention =
        switch (kept) {
          case 0 -> Optional.empty();
          case 1 ->
              Optional.of(new Retention(payload.getLong(), payload.getLong(), duration(payload)));
          default -> throw new MalformedRecordException("retention flag is " + kept);
        };
    Duration defaultTtl = duration(payload);
    if (version == 1) {
      return new TopicOptions(
          partitions, retention, WhenFull.EVICT_OLDEST, defaultTtl, 0, Optional.empty());
    }
    return new TopicOptions(
        partitions,
        retention,
        OptionCodes.whenFull(payload.get()),
        defaultTtl,
        payload.getInt(),
        OptionCodes.overflow(payload.get()));
  }

  private static Duration duration(ByteBuffer payload) {
    return Duration.ofSeconds(payload.getLong(), payload.getInt());
  }

  /** Reads an element count, and checks that enough bytes remain for that many elements. */
  private static int count(ByteBuffer payload, int minBytes) throws MalformedRecordException {
    int count = payload.getInt();
    if (count < 0 || (long) count * minBytes > payload.remaining()) {
      throw new MalformedRecordException(
          "a count of " + count + " with " + payload.remaining() + " bytes left");
    }
    return count;
  }

  private static LogRecord attemptRows(byte type, ByteBuffer payload)
      throws MalformedRecordException {
    var record =
        new LogRecord.AttemptRows(
            payload.getInt(),
            payload.getInt(),
            payload.getInt(),
            payload.get() != 0,
            payload.getLong(),
            numbers(payload),
            type == RecordDescriptor.ATTEMPT_ROWS ? 0 : payload.getInt());
    if (record.rows().size() % LogRecord.AttemptRows.ROW_NUMBERS != 0) {
      throw new MalformedRecordException(
          record.rows().size() + " numbers do not make whole rows of attempts");
    }
    return record;
  }

  private static LogRecord topicCreated(byte version, ByteBuffer payload)
      throws MalformedRecordException, NewerRecordException {
    int topic = payload.getInt();
    String name = StoredMessageDecoder.text(payload);
    TopicOptions options = options(version, payload);
    var origin = version < 3 ? LogRecord.TopicOrigin.UNKNOWN : OptionCodes.origin(payload.get());
    long firstOffset = version < 3 ? 0 : payload.getLong();
    long dedupMillis = version < 3 ? 0 : payload.getLong();
    Map<String, String> tags = RecordTail.decode(payload, RecordTail.LAP, RecordTail.PATTERN);
    RecordTail.checkPattern(tags);
    int lap = RecordTail.takeLap(tags);
    return new LogRecord.TopicCreated(
        topic, name, options, origin, firstOffset, dedupMillis, TopicSettings.of(tags), lap);
  }
}
