package io.blipmq.journal.format;

import io.blipmq.api.internal.JournalFraming;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.OptionalLong;

/**
 * Byte layout of a segment: a header, then records ({@link RecordDescriptor}), then zeros up to the
 * end of the file. Little-endian.
 *
 * <pre>
 *   0                   8           12                                32
 *   +-------------------+-----------+----------------------------------+---------+---------+-----
 *   | magic "BLIPWAL\0" |  version  |         reserved, zero           | record  | record  | ...
 *   +-------------------+-----------+----------------------------------+---------+---------+-----
 * </pre>
 *
 * <p>A segment's file is named by the id of its first record, in twenty digits, and ends in {@code
 * .wal}.
 */
public final class SegmentDescriptor {
  public static final int HEADER_BYTES = JournalFraming.SEGMENT_HEADER_BYTES;
  public static final int VERSION_OFFSET = JournalFraming.VERSION_OFFSET;
  public static final int VERSION = JournalFraming.VERSION;

  /** The version of a compacted segment, whose header uses the reserved bytes. */
  public static final int COMPACTED_VERSION = JournalFraming.COMPACTED_VERSION;

  /** The name of a compacted segment until it is complete. */
  public static final String COMPACTING = "compacting";

  public static final String SUFFIX = ".wal";
  private static final int DIGITS = JournalFraming.NAME_DIGITS;

  private SegmentDescriptor() {}

  /** Writes a header at the buffer's position. */
  public static void putHeader(ByteBuffer target) {
    target.putLong(JournalFraming.MAGIC).putInt(VERSION).putInt(0).putLong(0).putLong(0);
  }

  /** Returns whether the position holds a header of this version, with zero reserved bytes. */
  public static boolean isHeader(ByteBuffer source) {
    int at = source.position();
    return source.getLong(at) == JournalFraming.MAGIC
        && source.getInt(at + VERSION_OFFSET) == VERSION
        && source.getInt(at + 12) == 0
        && source.getLong(at + 16) == 0
        && source.getLong(at + 24) == 0;
  }

  /** Returns the version of the header at the position; 0 if there is no header. */
  public static int version(ByteBuffer source) {
    int at = source.position();
    return source.getLong(at) == JournalFraming.MAGIC ? source.getInt(at + VERSION_OFFSET) : 0;
  }

  /** Returns the file name of the segment with the given first id. */
  public static String name(long firstId) {
    return String.format(Locale.ROOT, "%020d", firstId) + SUFFIX;
  }

  /** Returns the first id from a segment's file name; empty for any other name. */
  public static OptionalLong firstId(String name) {
    if (name.length() != DIGITS + SUFFIX.length() || !name.endsWith(SUFFIX)) {
      return OptionalLong.empty();
    }
    try {
      long id = Long.parseLong(name, 0, DIGITS, 10);
      return id > 0 ? OptionalLong.of(id) : OptionalLong.empty();
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }
}
