package io.blipmq.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.journal.format.FormatLevel;
import java.nio.ByteBuffer;

/**
 * What a node says of itself to another one that asks. Three numbers are followed by texts, which
 * NUL separates. Older nodes send and expect only the first text.
 *
 * @param wallMillis its clock, in milliseconds since 1970
 * @param applied the last entry that it has applied
 * @param freeBytes the space on the disk of its journal
 * @param advertise where clients reach it; empty if it does not know
 * @param caughtUp whether it considers itself caught up; true if it does not say
 * @param keys the fingerprint of its API keys; empty if it does not say
 * @param format the newest {@link FormatLevel} that it reads; older nodes show it by their texts
 */
record Introduction(
    long wallMillis,
    long applied,
    long freeBytes,
    String advertise,
    boolean caughtUp,
    String keys,
    int format) {
  ByteBuffer encode(Question.Introduce question) {
    String texts =
        question.detailed()
            ? String.join("\0", advertise, caughtUp ? "1" : "0", keys, Integer.toString(format))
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
        texts.length >= 4 ? Integer.parseInt(texts[3]) : implied);
  }
}
