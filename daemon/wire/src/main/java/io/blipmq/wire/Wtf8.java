package io.blipmq.wire;

import java.nio.charset.StandardCharsets;

/**
 * WTF-8, the extension of UTF-8 for lone surrogates, which JSON and Java strings may contain. Each
 * takes three bytes, as if it were a character. All other text is encoded as in UTF-8.
 */
public final class Wtf8 {
  private static final char REPLACEMENT = '\uFFFD';

  private Wtf8() {}

  public static byte[] encode(String text) {
    if (!hasLoneSurrogate(text)) {
      return text.getBytes(StandardCharsets.UTF_8);
    }
    byte[] out = new byte[3 * text.length()];
    int length = 0;
    for (int i = 0; i < text.length(); ) {
      int c = text.codePointAt(i);
      i += Character.charCount(c);
      if (isSurrogate(c)) {
        out[length++] = (byte) (0xE0 | (c >> 12));
        out[length++] = (byte) (0x80 | ((c >> 6) & 0x3F));
        out[length++] = (byte) (0x80 | (c & 0x3F));
      } else {
        byte[] one = Character.toString(c).getBytes(StandardCharsets.UTF_8);
        System.arraycopy(one, 0, out, length, one.length);
        length += one.length;
      }
    }
    return java.util.Arrays.copyOf(out, length);
  }

  /** Decodes bytes; invalid sequences become U+FFFD. */
  public static String decode(byte[] bytes, int start, int length) {
    String text = new String(bytes, start, length, StandardCharsets.UTF_8);
    if (text.indexOf(REPLACEMENT) < 0) {
      return text;
    }
    StringBuilder out = new StringBuilder(length);
    int end = start + length;
    for (int i = start; i < end; ) {
      int size = sequence(bytes, i, end);
      if (isSurrogate(bytes, i, size)) {
        out.append(surrogate(bytes, i));
      } else if (size == 0) {
        out.append(REPLACEMENT);
      } else {
        out.append(new String(bytes, i, size, StandardCharsets.UTF_8));
      }
      i += Math.max(1, size);
    }
    return out.toString();
  }

  public static boolean hasLoneSurrogate(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isSurrogate(c)) {
        if (isSurrogate(text.codePointAt(i))) {
          return true;
        }
        i++;
      }
    }
    return false;
  }

  /** Returns the length of the sequence that starts at an index, 1 to 4; 0 if it is invalid. */
  public static int sequence(byte[] bytes, int at, int end) {
    int first = bytes[at];
    if (first >= 0) {
      return 1;
    }
    int lead = first & 0xFF;
    int size = lead >= 0xC2 && lead < 0xE0 ? 2 : lead >= 0xE0 && lead < 0xF0 ? 3 : 4;
    if (lead < 0xC2 || lead > 0xF4 || at + size > end) {
      return 0;
    }
    int second = bytes[at + 1] & 0xFF;
    int least = lead == 0xE0 ? 0xA0 : lead == 0xF0 ? 0x90 : 0x80;
    int most = lead == 0xF4 ? 0x8F : 0xBF;
    if (second < least || second > most) {
      return 0;
    }
    for (int i = 2; i < size; i++) {
      if ((bytes[at + i] & 0xC0) != 0x80) {
        return 0;
      }
    }
    return size;
  }

  /** Returns whether a valid sequence encodes a surrogate. */
  public static boolean isSurrogate(byte[] bytes, int at, int size) {
    return size == 3 && (bytes[at] & 0xFF) == 0xED && (bytes[at + 1] & 0xFF) >= 0xA0;
  }

  /** Decodes the sequence of a surrogate. */
  public static char surrogate(byte[] bytes, int at) {
    return (char) (0xD000 | ((bytes[at + 1] & 0x3F) << 6) | (bytes[at + 2] & 0x3F));
  }

  private static boolean isSurrogate(int codePoint) {
    return codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE;
  }
}
