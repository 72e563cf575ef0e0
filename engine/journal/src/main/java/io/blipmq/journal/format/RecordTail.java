package io.blipmq.journal.format;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/**
 * The named values that can follow the body of any record. They add options without a new version
 * of the record. Stateless.
 *
 * <pre>
 *   until the end of the payload:  text name, text value
 * </pre>
 *
 * <p>A broker skips a name that it does not know, unless the name begins with {@code !}: then it
 * refuses to start, and reports the name.
 */
public final class RecordTail {
  private RecordTail() {}

  public static long bytes(Map<String, String> tags) {
    long bytes = 0;
    for (Map.Entry<String, String> tag : tags.entrySet()) {
      bytes += TextEncoder.bytes(tag.getKey()) + TextEncoder.bytes(tag.getValue());
    }
    return bytes;
  }

  static void encode(Map<String, String> tags, ByteBuffer target) {
    tags.forEach((name, value) -> {
      TextEncoder.encode(name, target);
      TextEncoder.encode(value, target);
    });
  }

  /** Reads the rest of the payload. */
  static Map<String, String> decode(ByteBuffer payload)
      throws MalformedRecordException, NewerRecordException {
    int bytes = payload.remaining();
    Map<String, String> tags = new TreeMap<>();
    while (payload.hasRemaining()) {
      String name =
          payload.remaining() > 2 * Integer.BYTES ? StoredMessageDecoder.text(payload) : "";
      if (name.isEmpty()) {
        throw new MalformedRecordException(bytes + " extra bytes after the record's body");
      }
      tags.put(name, StoredMessageDecoder.text(payload));
    }
    for (String name : tags.keySet()) {
      if (name.startsWith("!")) {
        throw new NewerRecordException("the option " + name.substring(1));
      }
    }
    return tags;
  }
}
