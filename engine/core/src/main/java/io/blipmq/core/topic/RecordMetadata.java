package io.blipmq.core.topic;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.core.port.Varints;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes a message's TTL, key, name and headers for {@link RingSlots}. Stateless.
 *
 * <pre>
 *   TTL │ 4 × headers, + 2 with a name, + 1 with a key │ key │ name │ header │ value │ header …
 *   each text: 2 × length, + 1 if wide │ one byte for each character, or two if wide
 * </pre>
 *
 * <p>Numbers are varints. Unlike UTF-8, this keeps unpaired surrogates, and never takes more than
 * {@link Message#memoryBytes} counts.
 */
final class RecordMetadata {
  private RecordMetadata() {}

  static boolean isNeeded(Message message) {
    return message.ttlMillis() != 0
        || message.keyOrNull() != null
        || message.nameOrNull() != null
        || message.headers().size() > 0;
  }

  static byte[] of(Message message) {
    ByteBuffer out = ByteBuffer.allocate(message.memoryBytes() - message.size());
    String key = message.keyOrNull();
    Headers headers = message.headers();
    Varints.put(out, message.ttlMillis());
    String name = message.nameOrNull();
    Varints.put(out, 4L * headers.size() + (name == null ? 0 : 2) + (key == null ? 0 : 1));
    if (key != null) {
      writeText(key, out);
    }
    if (name != null) {
      writeText(name, out);
    }
    for (int i = 0; i < headers.size(); i++) {
      writeText(headers.name(i), out);
      writeText(headers.value(i), out);
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  private static void writeText(String text, ByteBuffer out) {
    int bits = 0;
    for (int i = 0; i < text.length(); i++) {
      bits |= text.charAt(i);
    }
    boolean wide = bits > 0xFF;
    Varints.put(out, 2L * text.length() + (wide ? 1 : 0));
    if (wide) {
      for (int i = 0; i < text.length(); i++) {
        out.putChar(text.charAt(i));
      }
    } else {
      out.put(text.getBytes(ISO_8859_1));
    }
  }

  /** Reads the metadata, and copies the rest of the buffer as the payload. */
  static Message.Builder read(ByteBuffer in) {
    long ttlMillis = Varints.get(in);
    int shape = (int) Varints.get(in);
    String key = shape % 2 == 0 ? null : readText(in);
    String name = (shape & 2) == 0 ? null : readText(in);
    String[] pairs = new String[shape / 4 * 2];
    for (int i = 0; i < pairs.length; i++) {
      pairs[i] = readText(in);
    }
    return Message.builder(readBytes(in, in.remaining()))
        .ttlMillis(ttlMillis)
        .key(key)
        .name(name)
        .headers(Headers.ofPairs(pairs));
  }

  private static String readText(ByteBuffer in) {
    int shape = (int) Varints.get(in);
    int length = shape / 2;
    return shape % 2 == 0
        ? new String(readBytes(in, length), ISO_8859_1)
        : ByteBuffer.wrap(readBytes(in, 2 * length)).asCharBuffer().toString();
  }

  private static byte[] readBytes(ByteBuffer in, int length) {
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }
}
