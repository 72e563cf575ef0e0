package io.blipmq.api.internal;

/**
 * The constants of the journal's format that {@link RecordCheck} needs too. The journal's {@code
 * SegmentDescriptor} and {@code RecordDescriptor} take them from here, and explain them.
 */
public final class JournalFraming {
  /** "BLIPWAL\0" as a little-endian number. */
  public static final long MAGIC = 0x004C_4157_5049_4C42L;

  public static final int NAME_DIGITS = 20;
  public static final int SEGMENT_HEADER_BYTES = 32;
  public static final int VERSION_OFFSET = 8;
  public static final int VERSION = 1;
  public static final int COMPACTED_VERSION = 2;

  public static final int RECORD_HEADER_BYTES = 16;
  public static final int LENGTH_OFFSET = 8;
  public static final int CRC_OFFSET = 12;

  public static final byte SYNCED = 13;
  public static final byte GAP = 14;
  public static final byte SEGMENTS = 24;
  public static final byte APPLIED = 29;

  private JournalFraming() {}
}
