package io.blipmq.core.topic;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;

/**
 * The limits for a message's size. The payload may have the configured size. The key and headers,
 * in UTF-8, have a limit of their own, so a payload of the largest size fits beside them.
 *
 * @param maxBytes the configured limit
 */
public record SizeLimit(int maxBytes) {
  /** How many bytes the key and headers may take beyond the configured limit. */
  private static final int EXTRA_HEADER_BYTES = 256 << 10;

  /** A whole message of this size fits into a frame of the native protocol. */
  private static final int FRAMED_BYTES = (16 << 20) - (32 << 10);

  /** Returns whether the message is within the limits. */
  public boolean allows(Message message) {
    // A quick check first: text takes at most twice as many bytes in UTF-8 as in memory.
    return 2L * message.memoryBytes() <= maxBytes
        || (message.size() <= maxBytes && keyAndHeaderBytes(message) <= maxHeaderBytes(message));
  }

  private long maxHeaderBytes(Message message) {
    long most = (long) maxBytes + EXTRA_HEADER_BYTES;
    // Only a broker without network listeners can have a limit above the frame size.
    return maxBytes > FRAMED_BYTES ? most : Math.min(most, FRAMED_BYTES - message.size());
  }

  /** Returns the error text for a message that exceeds the limits. */
  public String refusal(Message message) {
    if (message.size() > maxBytes) {
      return "message of %d bytes; this broker takes at most %d, raise max_message_size_bytes or"
              .formatted(message.size(), maxBytes)
          + " split it";
    }
    return "message with %d bytes in its key and headers; this broker takes at most %d beside its"
            .formatted(keyAndHeaderBytes(message), maxHeaderBytes(message))
        + " payload, so shorten them";
  }

  private static long keyAndHeaderBytes(Message message) {
    String key = message.keyOrNull();
    long bytes = key == null ? 0 : utf8Bytes(key);
    Headers headers = message.headers();
    for (int i = 0; i < headers.size(); i++) {
      bytes += utf8Bytes(headers.name(i)) + utf8Bytes(headers.value(i));
    }
    return bytes;
  }

  private static long utf8Bytes(String text) {
    long bytes = text.length();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c >= 0x80) {
        bytes += c < 0x800 || Character.isSurrogate(c) ? 1 : 2;
      }
    }
    return bytes;
  }
}
