package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Decodes percent-encoded UTF-8 strictly. Stateless. */
final class Percent {
  private Percent() {}

  /**
   * Decodes a part of a URL. Characters from U+0080 to U+00FF stand for raw bytes of the request
   * line.
   *
   * @param plusIsSpace true for a query, false for a path
   * @throws BlipException.InvalidRequest if the encoding is invalid
   */
  static String decode(String text, boolean plusIsSpace) {
    byte[] bytes = new byte[text.length()];
    int count = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '%') {
        bytes[count++] = hex(text, i);
        i += 2;
      } else if (c == '+' && plusIsSpace) {
        bytes[count++] = ' ';
      } else if (c <= 0xFF) {
        bytes[count++] = (byte) c;
      } else {
        throw new BlipException.InvalidRequest(
            "the request line contains a character above U+00FF");
      }
    }
    return utf8(bytes, count, "the request line");
  }

  /** Decodes a header's value, whose characters stand for bytes, as UTF-8. */
  static String headerText(String name, String value) {
    boolean isAscii = value.getBytes(StandardCharsets.UTF_8).length == value.length();
    return isAscii
        ? value
        : utf8(value.getBytes(StandardCharsets.ISO_8859_1), value.length(), "header " + name);
  }

  private static byte hex(String text, int at) {
    if (at + 2 < text.length()) {
      int high = Character.digit(text.charAt(at + 1), 16);
      int low = Character.digit(text.charAt(at + 2), 16);
      if (high >= 0 && low >= 0 && text.charAt(at + 1) < 0x80 && text.charAt(at + 2) < 0x80) {
        return (byte) (high << 4 | low);
      }
    }
    throw new BlipException.InvalidRequest(
        "a % in the request line is not followed by two hexadecimal digits; write % as %25");
  }

  private static String utf8(byte[] bytes, int count, String where) {
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes, 0, count))
          .toString();
    } catch (CharacterCodingException e) {
      throw new BlipException.InvalidRequest(where + " contains bytes that are not UTF-8");
    }
  }
}
