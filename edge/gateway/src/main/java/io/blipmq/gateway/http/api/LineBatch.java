package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Messages as JSON, one on a line. Stateless. */
final class LineBatch {
  static final int MOST_MESSAGES = 10_000;

  /** The media types in use for JSON lines. */
  private static final Set<String> TYPES =
      Set.of(
          "application/x-ndjson",
          "application/ndjson",
          "application/jsonl",
          "application/x-jsonl",
          "application/jsonlines",
          "application/x-jsonlines",
          "application/json-lines");

  private LineBatch() {}

  /** Whether a {@code Content-Type} announces a batch. */
  static boolean isType(String contentType) {
    return TYPES.contains(contentType.split("[;,]", 2)[0].strip().toLowerCase(Locale.ROOT));
  }

  /**
   * Reads the lines; empty ones are passed over.
   *
   * @throws BlipException.InvalidRequest with the number of the line that is wrong
   * @throws BlipException.TooLarge if there are too many, or a payload is too large
   */
  static List<Message> read(byte[] body, int maxMessageBytes) {
    if (body.length > 1 && (body[0] == (byte) 0xFF || body[0] == (byte) 0xFE || body[1] == 0)) {
      throw new BlipException.InvalidRequest("the batch looks like UTF-16; send it as UTF-8");
    }
    List<Message> messages = new ArrayList<>();
    int line = 0;
    int from = 0;
    while (from < body.length) {
      int to = from;
      while (to < body.length && body[to] != '\n') {
        to++;
      }
      line++;
      if (!isBlank(body, from, to)) {
        if (messages.size() == MOST_MESSAGES) {
          throw new BlipException.TooLarge(
              "more than " + MOST_MESSAGES + " messages in a batch; send several");
        }
        Message message = MessageJson.read("line " + line, body, from, to - from);
        if (message.size() > maxMessageBytes) {
          throw PublishEndpoint.tooLarge("line " + line + ": ", message, maxMessageBytes);
        }
        messages.add(message);
      }
      from = to + 1;
    }
    if (messages.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "the batch is empty; send one JSON object per line, {\"payload\":\"…\"}");
    }
    return messages;
  }

  private static boolean isBlank(byte[] body, int from, int to) {
    for (int i = from; i < to; i++) {
      if (body[i] != ' ' && body[i] != '\t' && body[i] != '\r') {
        return false;
      }
    }
    return true;
  }
}
