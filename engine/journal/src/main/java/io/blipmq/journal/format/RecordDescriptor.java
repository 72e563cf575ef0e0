package io.blipmq.journal.format;

import io.blipmq.api.internal.JournalFraming;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;

/**
 * Byte layout of a record in a segment. Little-endian; ids rise by one, across segments too.
 *
 * <pre>
 *   0                   8           12          16     17        18
 *   +-------------------+-----------+-----------+------+---------+------------------------+
 *   |        id         |  length   |  CRC-32   | type | version | body                   |
 *   +-------------------+-----------+-----------+------+---------+------------------------+
 *                                               |◀────────── payload, length bytes ──────▶|
 * </pre>
 *
 * <p>The CRC covers id, length and payload. No record has id 0, so a zero id marks unwritten space.
 */
public final class RecordDescriptor {
  public static final int HEADER_BYTES = JournalFraming.RECORD_HEADER_BYTES;
  public static final int LENGTH_OFFSET = JournalFraming.LENGTH_OFFSET;
  public static final int CRC_OFFSET = JournalFraming.CRC_OFFSET;

  /** The size of the type and version, with which every payload begins. */
  public static final int PREFIX_BYTES = 2;

  /** The size of the smallest record. */
  public static final int MIN_BYTES = HEADER_BYTES + PREFIX_BYTES;

  /** The largest payload that can be appended. */
  public static final int MAX_PAYLOAD_BYTES = 1 << 30;

  public static final byte PUBLISH = 1;
  static final byte DELAY = 2;
  public static final byte RELEASE = 3;
  static final byte SETTLE = 4;
  static final byte TOPIC_CREATED = 5;
  static final byte TOPIC_ALTERED = 6;
  static final byte TOPIC_DELETED = 7;
  static final byte SUBSCRIPTION_OPENED = 8;
  static final byte SUBSCRIPTION_CLOSED = 9;

  /** A sync mark: holds the id through which the log was synced when the mark was appended. */
  public static final byte SYNCED = JournalFraming.SYNCED;

  /** Replaces damaged bytes. The ids from its own up to the next record's are lost. */
  public static final byte GAP = JournalFraming.GAP;

  public static final byte CHECKPOINT_BEGIN = 15;
  public static final byte CHECKPOINT_END = 16;
  static final byte PARTITION_STATE = 17;
  static final byte PRODUCER_STATE = 18;
  static final byte FILTER_ADDED = 19;
  static final byte FILTER_REMOVED = 20;
  static final byte TABLE_PUT = 21;
  static final byte TABLE_REMOVED = 22;

  /** A {@link #SETTLE} that holds only the changes since the previous one. */
  static final byte SETTLE_MORE = 23;

  /** Follows the beginning of a checkpoint: the list of the segments before it. */
  public static final byte SEGMENTS = JournalFraming.SEGMENTS;

  static final byte HISTORY = 25;
  static final byte TOPIC_PURGED = 26;
  static final byte SUBSCRIPTION_PAUSED = 27;
  static final byte DELAY_CANCELLED = 28;
  static final byte APPLIED = JournalFraming.APPLIED;
  static final byte DEDUP_IDS = 30;
  static final byte SUBSCRIPTION_ALTERED = 31;
  static final byte STAMPED = 32;
  static final byte MESSAGE_FILTER_CHANGED = 33;
  static final byte ATTEMPT_ROWS = 34;

  /** A delayed message in a hidden partition. Its body begins like that of a {@link #RELEASE}. */
  public static final byte DELAY_STORED = 35;

  static final byte DELAYED_POSITIONS = 36;

  /** Only read. Its body is that of a {@link #SUBSCRIPTION_ALTERED}. */
  public static final byte SUBSCRIPTION_LIMITED = 37;

  /** The body of {@link #ATTEMPT_ROWS}, followed by the number of seeks. */
  static final byte ATTEMPT_ROWS_AFTER_SEEK = 38;

  /** The size of each entry of {@link #DELAYED_POSITIONS}. */
  static final int POSITION_BYTES = 5 * Integer.BYTES + 4 * Long.BYTES;

  /** The highest type number. */
  public static final byte NEWEST_TYPE = ATTEMPT_ROWS_AFTER_SEEK;

  /** The highest version of any type's body. */
  public static final byte NEWEST_BODY = 8;

  /** The size of a {@link #SYNCED} record, including its header. */
  public static final int SYNC_MARK_BYTES = MIN_BYTES + Long.BYTES;

  public static final int TYPE_OFFSET = HEADER_BYTES;

  public static final int BODY_OFFSET = MIN_BYTES;

  private RecordDescriptor() {}

  /** Returns whether the record at the buffer's position is a {@link #GAP}. */
  public static boolean isGap(ByteBuffer record) {
    return record.get(record.position() + TYPE_OFFSET) == GAP;
  }

  /** Returns the newest version of a type's body. Earlier versions are read too. */
  public static byte version(byte type) {
    return switch (type) {
      case PUBLISH -> 8;
      case PARTITION_STATE -> 4;
      case TOPIC_CREATED, DELAY, RELEASE -> 3;
      case SETTLE, SETTLE_MORE, TOPIC_ALTERED, TOPIC_DELETED, DELAY_STORED, TABLE_PUT -> 2;
      default -> 1;
    };
  }

  /**
   * Returns the version of a publish: 1, plus 1 with a deduplication time, plus 2 with an arrival
   * number, plus 4 if its messages may have the broker's times.
   */
  public static byte publishVersion(boolean timed, boolean numbered, boolean received) {
    return (byte) (1 + (timed ? 1 : 0) + (numbered ? 2 : 0) + (received ? 4 : 0));
  }

  public static boolean hasDedupTime(byte publishVersion) {
    return publishVersion % 2 == 0;
  }

  public static boolean hasArrival(byte publishVersion) {
    return (publishVersion - 1) % 4 > 1;
  }

  public static boolean hasBrokerTimes(byte publishVersion) {
    return publishVersion > 4;
  }

  /**
   * Writes the header of a record whose payload runs from {@code start + HEADER_BYTES} to the
   * buffer's position. The position is unchanged.
   *
   * <p>The id and length are first placed directly before the payload, so that one CRC call covers
   * all three. For a small record, the call itself is half the cost of the checksum.
   */
  public static void finish(ByteBuffer buffer, int start, long id, CRC32 crc) {
    int end = buffer.position();
    int length = end - start - HEADER_BYTES;
    int covered = start + Integer.BYTES;
    buffer.putLong(covered, id);
    buffer.putInt(covered + LENGTH_OFFSET, length);
    crc.reset();
    int limit = buffer.limit();
    buffer.limit(end).position(covered);
    crc.update(buffer);
    buffer.limit(limit);
    buffer.putLong(start, id);
    buffer.putInt(start + LENGTH_OFFSET, length);
    buffer.putInt(start + CRC_OFFSET, (int) crc.getValue());
  }

  /** Returns the CRC of the record between two indexes. Preserves the position and limit. */
  public static int checksum(ByteBuffer buffer, int start, int end, CRC32 crc) {
    int position = buffer.position();
    int limit = buffer.limit();
    crc.reset();
    buffer.limit(start + CRC_OFFSET).position(start);
    crc.update(buffer);
    buffer.limit(end).position(start + HEADER_BYTES);
    crc.update(buffer);
    buffer.limit(limit).position(position);
    return (int) crc.getValue();
  }
}
