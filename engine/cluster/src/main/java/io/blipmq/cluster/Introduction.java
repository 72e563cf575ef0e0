package io.blipmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.journal.format.FormatLevel;
import java.nio.ByteBuffer;

/**
 * A node's description of itself: three numbers, then texts separated by NUL. The oldest release
 * sends and expects only the first text.
 *
 * @param wallMillis its clock, in milliseconds since 1970
 * @param applied the last entry that it has applied
 * @param freeBytes the free space on its journal's disk
 * @param advertise where clients reach it; empty if unknown
 * @param caughtUp whether it considers itself caught up; true if not reported
 * @param keys the fingerprint of its API keys; empty if not reported
 * @param format the newest {@link FormatLevel} that it reads; if not reported, the number of texts
 *     implies it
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
  ByteBuffer encode(Question.Introduce question) {
    String texts =
        question.detailed()
            ? String.join(
                "\0",
                advertise,
                caughtUp ? "1" : "0",
                keys,
                Integer.toString(format),
                journal.name())
            : advertise;
    byte[] bytes = texts.getBytes(UTF_8);
    return ByteBuffer.allocate(3 * Long.BYTES + bytes.length)
        .putLong(wallMillis)
        .putLong(applied)
        .putLong(freeBytes)
        .put(bytes)
        .flip();
  }

  static Introduction decode(ByteBuffer answer) {
    ByteBuffer source = answer.duplicate();
    long wallMillis = source.getLong();
    long applied = source.getLong();
    long freeBytes = source.getLong();
    String[] texts = UTF_8.decode(source).toString().split("\0", -1);
    boolean detailed = texts.length >= 3;
    int implied = detailed ? FormatLevel.SETTINGS : FormatLevel.OLDEST;
    return new Introduction(
        wallMillis,
        applied,
        freeBytes,
        texts[0],
        !detailed || texts[1].equals("1"),
        detailed ? texts[2] : "",
        texts.length >= 4 ? Integer.parseInt(texts[3]) : implied,
        JournalCondition.of(texts.length >= 5 ? texts[4] : ""));
  }
}
