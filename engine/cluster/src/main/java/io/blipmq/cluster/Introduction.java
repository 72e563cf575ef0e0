package io.blipmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.journal.format.FormatLevel;
import java.nio.ByteBuffer;

/**
 * A node's description of itself: three numbers, then texts separated by NUL.
 *
 * @param wallMillis its clock, in milliseconds since 1970
 * @param applied the last entry that it has applied
 * @param freeBytes the free space on its journal's disk
 * @param advertise where clients reach it; empty if unknown
 * @param caughtUp whether it considers itself caught up
 * @param keys the fingerprint of its API keys
 * @param format the newest {@link FormatLevel} that it reads
 * @param journal the condition of its journal
 */
record Introduction(
    long wallMillis,
    long applied,
    long freeBytes,
    String advertise,
    boolean caughtUp,
    String keys,
    int format,
    JournalCondition journal) {
  private static final int TEXTS = 5;

  /** Returns whether the node can read what a leader of this release writes. */
  boolean isSupported() {
    return format >= FormatLevel.OLDEST;
  }

  ByteBuffer encode() {
    String texts =
        String.join(
            "\0", advertise, caughtUp ? "1" : "0", keys, Integer.toString(format), journal.name());
    byte[] bytes = texts.getBytes(UTF_8);
    return ByteBuffer.allocate(3 * Long.BYTES + bytes.length)
        .putLong(wallMillis)
        .putLong(applied)
        .putLong(freeBytes)
        .put(bytes)
        .flip();
  }

  /** An unsupported node is never caught up, and has no journal that could be copied. */
  static Introduction decode(ByteBuffer answer) {
    ByteBuffer source = answer.duplicate();
    long wallMillis = source.getLong();
    long applied = source.getLong();
    long freeBytes = source.getLong();
    String[] texts = UTF_8.decode(source).toString().split("\0", -1);
    if (texts.length < TEXTS || Integer.parseInt(texts[3]) < FormatLevel.OLDEST) {
      return new Introduction(
          wallMillis, applied, freeBytes, "", false, "", 0, JournalCondition.UNUSABLE);
    }
    return new Introduction(
        wallMillis,
        applied,
        freeBytes,
        texts[0],
        texts[1].equals("1"),
        texts[2],
        Integer.parseInt(texts[3]),
        JournalCondition.valueOf(texts[4]));
  }
}
