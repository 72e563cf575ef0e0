package io.blipmq.journal.segment;

import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.StoredMessageDecoder;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * A flyweight that reads the topic, partition and offsets of a record without decoding its
 * messages. Not thread-safe.
 */
public final class RecordView {
  private static final int TOPIC = RecordDescriptor.BODY_OFFSET;
  private static final int PARTITION = TOPIC + Integer.BYTES;
  private static final int OFFSET = PARTITION + Integer.BYTES;
  private static final int COUNT = OFFSET + 3 * Long.BYTES;
  private static final int PUBLISHED = COUNT + Integer.BYTES;
  private static final int RELEASED = OFFSET + 2 * Long.BYTES;

  /** The sequence of the publishes in a compacted segment, whose producer is 0. */
  private static final long COPIED = Long.MIN_VALUE;

  /** The most that {@link #copy} writes besides the messages. */
  public static final int COPY_BYTES = PUBLISHED + Long.BYTES;

  private int topic;
  private int partition;
  private long first;
  private int count;
  private int messages;
  private long arrival;
  private boolean received;

  /**
   * Points the view at the record in the buffer; returns false if it has no partition's messages.
   */
  public boolean on(ByteBuffer record) {
    int start = record.position();
    byte type = record.get(start + RecordDescriptor.TYPE_OFFSET);
    boolean published = type == RecordDescriptor.PUBLISH;
    if (!published && type != RecordDescriptor.RELEASE && type != RecordDescriptor.DELAY_STORED) {
      return false;
    }
    messages = published ? PUBLISHED : RELEASED;
    if (record.remaining() < messages) {
      return false;
    }
    topic = record.getInt(start + TOPIC);
    partition = record.getInt(start + PARTITION);
    first = record.getLong(start + OFFSET);
    count = published ? record.getInt(start + COUNT) : 1;
    byte version = record.get(start + RecordDescriptor.TYPE_OFFSET + 1);
    boolean numbered =
        published
            ? RecordDescriptor.hasArrival(version)
            : type == RecordDescriptor.RELEASE && version > 1;
    arrival = numbered ? arrival(record, version) : 0;
    received = published && RecordDescriptor.hasBrokerTimes(version);
    return count > 0;
  }

  /** Finds the arrival number by skipping the messages, because options may follow it. */
  private long arrival(ByteBuffer record, byte version) {
    int start = record.position();
    try {
      record.position(start + messages);
      for (int i = 0; i < count; i++) {
        StoredMessageDecoder.skip(record);
      }
      if (isPublish() && RecordDescriptor.hasDedupTime(version)) {
        record.getLong();
      }
      return record.getLong();
    } catch (MalformedRecordException | BufferUnderflowException incomplete) {
      // Whoever reads the messages reports the damage.
      return 0;
    } finally {
      record.position(start);
    }
  }

  /** Returns whether the record is a publish. The other kinds have one message each. */
  public boolean isPublish() {
    return messages == PUBLISHED;
  }

  public int topic() {
    return topic;
  }

  public int partition() {
    return partition;
  }

  public boolean isOf(int wantedTopic, int wantedPartition) {
    return topic == wantedTopic && partition == wantedPartition;
  }

  /** Returns the first message's offset. */
  public long first() {
    return first;
  }

  /** Returns the offset after the last message. */
  public long end() {
    return first + count;
  }

  /** Returns the messages' arrival number, or 0. Valid if the buffer held the whole record. */
  public long arrival() {
    return arrival;
  }

  /** Returns the position of the first message within the record. */
  public int messages() {
    return messages;
  }

  /** Adds the record to an index. */
  public void stage(IndexBuilder index, long position) {
    index.stage(topic, partition, first, first + count - 1, position);
  }

  /** Writes a publish with some of this record's messages. The caller fills in its header. */
  public void copy(long firstOffset, int messageCount, ByteBuffer encoded, ByteBuffer target) {
    target
        .position(target.position() + RecordDescriptor.HEADER_BYTES)
        .put(RecordDescriptor.PUBLISH)
        .put(RecordDescriptor.publishVersion(false, arrival != 0, received))
        .putInt(topic)
        .putInt(partition)
        .putLong(firstOffset)
        .putLong(0)
        .putLong(COPIED)
        .putInt(messageCount)
        .put(encoded);
    if (arrival != 0) {
      target.putLong(arrival);
    }
  }

  /** Returns whether {@link #copy} wrote the record in the buffer. */
  static boolean isCopy(ByteBuffer record) {
    int start = record.position();
    return record.get(start + RecordDescriptor.TYPE_OFFSET) == RecordDescriptor.PUBLISH
        && record.remaining() >= PUBLISHED
        && record.getLong(start + OFFSET + Long.BYTES) == 0
        && record.getLong(start + COUNT - Long.BYTES) == COPIED;
  }
}
