package io.blipmq.connectors.webhook;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Guesses the content type of a message that has none, such as one from MQTT 3.1.1. Stateless. */
final class ContentTypes {
  /** Matches an object or array made of JSON tokens, without checking how they nest. */
  private static final Pattern JSON =
      Pattern.compile(
          "\\s*+(?=[{\\[])(?:[\\s{}\\[\\]:,]++|\"(?:[^\"\\\\\\x00-\\x1f]++|\\\\.)*+\""
              + "|-?\\d++(?:\\.\\d++)?+(?:[eE][+-]?\\d++)?+(?=[\\s,}\\]])|true|false|null)++");

  private ContentTypes() {}

  static String of(byte[] payload) {
    try {
      String text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(payload)).toString();
      String end = text.stripTrailing();
      if ((end.endsWith("}") || end.endsWith("]")) && JSON.matcher(text).matches()) {
        return "application/json";
      }
    } catch (CharacterCodingException e) {
      // The payload is not UTF-8.
    }
    return "application/octet-stream";
  }
}
