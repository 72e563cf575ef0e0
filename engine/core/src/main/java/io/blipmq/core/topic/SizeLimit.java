package io.blipmq.core.topic;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;

/**
 * The limit for a message's size: its payload, and its key and headers in UTF-8. The first {@value
 * #FREE_BYTES} bytes of key and headers do not count, so that a payload of the largest size still
 * fits beside what protocols and libraries add by themselves, such as a content type.
 *
 * @param maxBytes the configured limit
 */
public record SizeLimit(int maxBytes) {
  private static final int FREE_BYTES = 1_024;

  /** Returns whether the message is within the limit. */
  public boolean allows(Message message) {
    // A text takes at most twice as many bytes in UTF-8 as in memory.
    return 2L * message.memoryBytes() <= maxBytes
        || message.size() + Math.max(0, keyAndHeaderBytes(message) - FREE_BYTES) <= maxBytes;
  }

  /** Returns the error text for a message that is not. */
  public String refusal(Message message) {
    long beside = keyAndHeaderBytes(message);
    return "message of "
        + (message.size() + (beside > FREE_BYTES ? beside : 0))
        + (beside > FREE_BYTES ? " bytes, " + beside + " of them in its key and headers" : " bytes")
        + "; this broker takes at most "
        + maxBytes
        + ", raise max_message_size_bytes or split it";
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
