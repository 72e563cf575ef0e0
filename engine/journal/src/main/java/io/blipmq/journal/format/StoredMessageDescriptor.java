package io.blipmq.journal.format;

/**
 * Byte layout of a message in a record. Little-endian; a text is u32 length and UTF-8; a field in
 * brackets is present if its flag is set.
 *
 * <pre>
 *   0       1                5
 *   +-------+----------------+-------------------------+-------+-------------+---------+
 *   | flags | payload length | [times]                 | [key] | [headers]   | payload |
 *   +-------+----------------+-------------------------+-------+-------------+---------+
 *      u8          u32          u64 ms each              text    u16 count,
 *                                                                count × (text, text)
 *
 *   times:  [created] [ttl] [delay] [received] [visible]
 * </pre>
 *
 * <p>A missing time of receipt is the creation time, and a missing time of visibility is the time
 * of receipt. A record with either of them has a higher version.
 *
 * <p>A message of a pattern topic has its name as the value of a first header with an empty name,
 * which no publisher can set.
 */
final class StoredMessageDescriptor {
  static final int FIXED_BYTES = 5;
  static final int QOS_ONE = 1;
  static final int KEY = 2;
  static final int HEADERS = 4;
  static final int TTL = 8;
  static final int DELAY = 16;
  static final int CREATED = 32;
  static final int RECEIVED = 64;
  static final int VISIBLE = 128;
  static final int TIMES = CREATED | TTL | DELAY | RECEIVED | VISIBLE;

  private StoredMessageDescriptor() {}
}
