package io.blipmq.gateway.connection;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;

/** What the broker does to every message of a client: it measures it, and sets its sender. */
final class SentMessages {
  private SentMessages() {}

  /** Returns the size that counts toward a rate. A character of the key or a header is a byte. */
  static long bytes(Message message) {
    String key = message.keyOrNull();
    long bytes = (long) message.size() + (key == null ? 0 : key.length());
    Headers headers = message.headers();
    for (int i = 0; i < headers.size(); i++) {
      bytes += (long) headers.name(i).length() + headers.value(i).length();
    }
    return bytes;
  }

  /** Returns a message without any sender that it claims, in whatever case. */
  static Message withoutSender(Message message) {
    Headers sent = message.headers();
    Headers kept = sent;
    for (int i = 0; i < sent.size(); i++) {
      if (Message.SENDER.equalsIgnoreCase(sent.name(i))) {
        kept = kept.without(sent.name(i));
      }
    }
    return kept.size() == sent.size() ? message : message.toBuilder().headers(kept).build();
  }
}
