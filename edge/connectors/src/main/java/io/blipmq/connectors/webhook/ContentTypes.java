package io.blipmq.connectors.webhook;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** Guesses the type of a payload that has none, as from MQTT 3.1.1. Stateless. */
final class ContentTypes {
  /** An object or an array of JSON's tokens; whether they nest correctly is left to the server. */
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
      // It is no text.
    }
    return "application/octet-stream";
  }
}
