package io.blipmq.api.internal;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.CRC32;

/**
 * Checks a segment's header, and the id and checksum of each record, as its bytes pass by. It stops
 * at the first damage, and holds no record in memory. Not thread-safe.
 *
 * <p>It knows only the framing of records, so that a client can check a backup without the
 * journal's module. {@code docs/internals/journal-format.md} specifies the bytes.
 */
public final class RecordCheck {
  private static final int FILE_SIZE_OFFSET = 28;
  private static final int APPLIED_INDEX_OFFSET = 26;
  private static final int APPLIED_COUNT_OFFSET = 34;
  private static final int MAX_GAPS = 1_000;

  private enum State {
    SEGMENT_HEADER,
    RECORD_HEADER,
    PAYLOAD,
    ZEROS,
    DAMAGED,
    NEWER_FORMAT
  }

  /** The first bytes of the header or record that is being read. */
  private final ByteBuffer head =
      ByteBuffer.allocate(APPLIED_COUNT_OFFSET + Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);

  private final CRC32 crc = new CRC32();
  private final List<Long> gaps = new ArrayList<>();
  private State state = State.SEGMENT_HEADER;
  private int missingBytes = JournalFraming.SEGMENT_HEADER_BYTES;
  private long end;
  private long nextId;
  private long lastDataId;
  private long appliedIndex;
  private long recordsLeftOfEntry;
  private boolean afterGap;
  private boolean compacted;
  private int compactedBytes;

  /** Begins the check of the segment whose first record has this id. */
  public RecordCheck(long firstId) {
    nextId = firstId;
  }

  /** Checks a whole file, which must have a segment's name. */
  public static RecordCheck of(Path segment) throws IOException {
    var check = new RecordCheck(firstId(String.valueOf(segment.getFileName())));
    byte[] block = new byte[256 << 10];
    try (InputStream in = Files.newInputStream(segment)) {
      for (int read = in.read(block); read >= 0; read = in.read(block)) {
        check.update(block, read);
      }
    }
    return check;
  }

  static long firstId(String segment) throws IOException {
    try {
      return Long.parseLong(segment, 0, JournalFraming.NAME_DIGITS, 10);
    } catch (NumberFormatException | IndexOutOfBoundsException e) {
      throw new IOException(segment + " is not the name of a segment", e);
    }
  }

  /** Takes the segment's next bytes from the start of an array. */
  public void update(byte[] bytes, int length) {
    int at = 0;
    while (at < length && state != State.DAMAGED && state != State.NEWER_FORMAT) {
      if (state == State.ZEROS) {
        state = bytes[at++] == 0 ? State.ZEROS : State.DAMAGED;
        continue;
      }
      int taken = Math.min(missingBytes, length - at);
      head.put(bytes, at, Math.min(taken, head.remaining()));
      if (state == State.PAYLOAD) {
        crc.update(bytes, at, taken);
      }
      at += taken;
      missingBytes -= taken;
      if (missingBytes == 0) {
        state =
            switch (state) {
              case SEGMENT_HEADER -> afterSegmentHeader();
              case RECORD_HEADER -> afterRecordHeader();
              default -> afterPayload();
            };
      }
    }
  }

  private State afterSegmentHeader() {
    int version = head.getInt(JournalFraming.VERSION_OFFSET);
    int covered = JournalFraming.CRC_OFFSET + Integer.BYTES;
    crc.update(head.array(), covered, JournalFraming.SEGMENT_HEADER_BYTES - covered);
    compacted = head.getInt(JournalFraming.CRC_OFFSET) == (int) crc.getValue();
    compactedBytes = head.getInt(FILE_SIZE_OFFSET);
    boolean plain = isZeroFrom(JournalFraming.CRC_OFFSET);
    if (head.getLong(0) != JournalFraming.MAGIC) {
      return State.DAMAGED;
    }
    if ((plain && version == JournalFraming.VERSION)
        || (compacted && version == JournalFraming.COMPACTED_VERSION)) {
      return advance(JournalFraming.SEGMENT_HEADER_BYTES);
    }
    return version > JournalFraming.COMPACTED_VERSION
            && version <= Byte.MAX_VALUE
            && !plain
            && !compacted
        ? State.NEWER_FORMAT
        : State.DAMAGED;
  }

  private State afterRecordHeader() {
    long id = head.getLong(0);
    missingBytes = head.getInt(JournalFraming.LENGTH_OFFSET);
    if (missingBytes <= 0 || (afterGap ? id < nextId : id != nextId)) {
      return isZeroFrom(0) ? State.ZEROS : State.DAMAGED;
    }
    crc.reset();
    crc.update(head.array(), 0, JournalFraming.CRC_OFFSET);
    return State.PAYLOAD;
  }

  private State afterPayload() {
    if (head.getInt(JournalFraming.CRC_OFFSET) != (int) crc.getValue()) {
      return State.DAMAGED;
    }
    byte type = head.get(JournalFraming.RECORD_HEADER_BYTES);
    afterGap = type == JournalFraming.GAP;
    if (afterGap && gaps.size() < MAX_GAPS) {
      gaps.add(end);
    } else if (type == JournalFraming.APPLIED && !head.hasRemaining()) {
      appliedIndex = head.getLong(APPLIED_INDEX_OFFSET);
      recordsLeftOfEntry = head.getInt(APPLIED_COUNT_OFFSET);
    } else if (type != JournalFraming.SYNCED && type != JournalFraming.SEGMENTS) {
      recordsLeftOfEntry--;
    }
    nextId = head.getLong(0) + 1;
    lastDataId = type == JournalFraming.SYNCED ? lastDataId : nextId - 1;
    return advance(
        (long) JournalFraming.RECORD_HEADER_BYTES + head.getInt(JournalFraming.LENGTH_OFFSET));
  }

  private State advance(long bytes) {
    end += bytes;
    head.clear();
    missingBytes = JournalFraming.RECORD_HEADER_BYTES;
    return State.RECORD_HEADER;
  }

  private boolean isZeroFrom(int offset) {
    return IntStream.range(offset, head.position()).allMatch(at -> head.get(at) == 0);
  }

  /**
   * Returns whether the bytes so far are not a whole segment. Gap records are not damage, nor is a
   * segment of a later format. See also {@link #endsInZeros}.
   */
  public boolean isDamaged() {
    return switch (state) {
      case SEGMENT_HEADER, PAYLOAD, DAMAGED -> true;
      case RECORD_HEADER, ZEROS ->
          !isZeroFrom(0) || (compacted && !afterGap && (int) end != compactedBytes);
      case NEWER_FORMAT -> false;
    };
  }

  /**
   * Returns whether zeros follow the last record. They are unused space if the next segment began
   * with {@link #nextId}, and otherwise damage.
   */
  public boolean endsInZeros() {
    return !isDamaged() && state != State.NEWER_FORMAT && head.position() > 0;
  }

  /** Returns the position after the last valid record, which is where any damage begins. */
  public long end() {
    return end;
  }

  /** Returns the id after that of the last valid record. */
  public long nextId() {
    return nextId;
  }

  /** Returns the positions of the first gap records, which stand for records lost earlier. */
  public List<Long> gaps() {
    return List.copyOf(gaps);
  }

  /** Returns the id of the last valid record other than a sync mark; 0 if there is none. */
  long lastDataId() {
    return lastDataId;
  }

  boolean isCompacted() {
    return compacted;
  }

  /** Returns the index of the Raft entry with which the segment ends; 0 if it ends otherwise. */
  long appliedIndex() {
    return recordsLeftOfEntry < 0 ? 0 : appliedIndex;
  }
}
