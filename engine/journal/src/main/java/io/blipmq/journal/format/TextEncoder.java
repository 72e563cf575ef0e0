package io.blipmq.journal.format;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes a string as a u32 length and UTF-8. A lone surrogate becomes a question mark. Publishers
 * compute the size, so that allocates nothing.
 */
final class TextEncoder {
  private TextEncoder() {}

  /** Returns the encoded size of a string. */
  static int bytes(String text) {
    return Integer.BYTES + utf8Bytes(text);
  }

  static void encode(String text, ByteBuffer target) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    target.putInt(bytes.length).put(bytes);
  }

  private static int utf8Bytes(String text) {
    int length = text.length();
    int bytes = length;
    for (int i = 0; i < length; i++) {
      char c = text.charAt(i);
      if (c >= 0x80) {
        if (c < 0x800) {
          bytes++;
        } else if (!Character.isSurrogate(c)) {
          bytes += 2;
        } else if (isPair(text, i)) {
          bytes += 2;
          i++;
        }
      }
    }
    return bytes;
  }

  private static boolean isPair(String text, int at) {
    return Character.isHighSurrogate(text.charAt(at))
        && at + 1 < text.length()
        && Character.isLowSurrogate(text.charAt(at + 1));
  }
}
