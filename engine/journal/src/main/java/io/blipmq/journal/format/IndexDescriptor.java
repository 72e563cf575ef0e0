package io.blipmq.journal.format;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Byte layout of a segment's index: a header, the partitions sorted by topic and partition, and
 * each one's entries, sorted by offset. Little-endian. The file has the segment's name, but ends in
 * {@code .idx}.
 *
 * <pre>
 *   0                   8         12        16                  24           28          32
 *   +-------------------+---------+---------+-------------------+------------+-----------+
 *   | magic "BLIPIDX\0" | version | CRC-32  |  segment's bytes  | partitions |  entries  |
 *   +-------------------+---------+---------+-------------------+------------+-----------+
 *   partition   | topic, u32 | partition, u32 | last offset, u64 | first entry, u32 | entries, u32 |
 *   entry       | offset, u64 | position of its record in the segment, u64 |
 * </pre>
 *
 * <p>The CRC covers everything after it. A partition has one entry for its first record in each
 * block that holds any of its records. Gap records are indexed as messages of topic {@value #GAPS},
 * with their ids as offsets.
 */
public final class IndexDescriptor {
  public static final int HEADER_BYTES = 32;
  public static final int VERSION = 1;
  static final int CRC_OFFSET = 12;
  public static final int COVERED_OFFSET = 16;
  public static final int PARTITION_BYTES = 24;
  public static final int ENTRY_BYTES = 16;

  /** The pseudo-topic of gap records. No real topic has this number. */
  public static final int GAPS = 0;

  /** The block size, as a power of two. A record belongs to the block in which it begins. */
  public static final int BLOCK_BITS = 14;

  /** "BLIPIDX\0" as a little-endian number. */
  public static final long MAGIC =
      ByteBuffer.wrap("BLIPIDX\0".getBytes(StandardCharsets.US_ASCII))
          .order(java.nio.ByteOrder.LITTLE_ENDIAN)
          .getLong(0);

  private static final String SUFFIX = ".idx";

  private IndexDescriptor() {}

  /** Returns the file name of a segment's index. */
  public static String name(long firstId) {
    return String.format(Locale.ROOT, "%020d", firstId) + SUFFIX;
  }

  /** Returns whether a file name is that of an index. */
  public static boolean isName(String name) {
    return name.endsWith(SUFFIX);
  }

  /** Returns the file name of the segment that an index belongs to. */
  public static String segment(String name) {
    return name.substring(0, name.length() - SUFFIX.length()) + ".wal";
  }

  /** Packs a topic and a partition into one number that sorts as the index does. */
  public static long key(int topic, int partition) {
    return ((long) topic << 32) | (partition & 0xFFFF_FFFFL);
  }

  /** Returns the end of the block that contains a position. */
  public static long blockEnd(long position) {
    return ((position >> BLOCK_BITS) + 1) << BLOCK_BITS;
  }

  public static long bytes(long partitions, long entries) {
    return HEADER_BYTES + partitions * PARTITION_BYTES + entries * ENTRY_BYTES;
  }
}
