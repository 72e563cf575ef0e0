package io.blipmq.gateway.http.api;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.gateway.http.Request;
import io.blipmq.wire.BatchOverhead;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Reads a batch of messages, one JSON object per line. Stateless. */
final class LineBatch {
  static final int MAX_MESSAGES = 10_000;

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

  /** Returns whether a request's body is a batch, rather than the payload of one message. */
  static boolean isBatch(Request request) {
    String type = request.header("Content-Type").orElse("");
    return TYPES.contains(type.split("[;,]", 2)[0].strip().toLowerCase(Locale.ROOT));
  }

  private static boolean isUtf16(byte[] body) {
    return body.length > 1 && (body[0] == (byte) 0xFF || body[0] == (byte) 0xFE || body[1] == 0);
  }

  private static int lineEnd(byte[] body, int from) {
    int to = from;
    while (to < body.length && body[to] != '\n') {
      to++;
    }
    return to;
  }

  /**
   * Reads the lines, skipping empty ones.
   *
   * @throws BlipException.InvalidRequest with the number of the invalid line
   * @throws BlipException.TooLarge if there are too many lines or headers, or a payload is too
   *     large
   */
  static List<Message> read(byte[] body, int maxMessageBytes) {
    List<Message> messages = new ArrayList<>();
    BatchOverhead overhead = new BatchOverhead();
    for (Line line : lines(body, MAX_MESSAGES)) {
      String name = "line " + line.number();
      Message message = MessageJson.read(name, body, line.from(), line.length(), maxMessageBytes);
      if (message.size() > maxMessageBytes) {
        throw PublishEndpoint.tooLarge(name + ": ", message, maxMessageBytes);
      }
      overhead.add(message);
      messages.add(message);
    }
    return messages;
  }

  /** A line's number, counted from 1, and its place in the body. */
  record Line(int number, int from, int length) {}

  /** Finds the lines that are not empty. Refuses a batch that has none, or too many. */
  static List<Line> lines(byte[] body, int maxLines) {
    if (isUtf16(body)) {
      throw new BlipException.InvalidRequest("the batch looks like UTF-16; send it as UTF-8");
    }
    List<Line> lines = new ArrayList<>();
    int line = 0;
    int from = 0;
    while (from < body.length) {
      int to = lineEnd(body, from);
      line++;
      if (!isBlank(body, from, to)) {
        if (lines.size() == maxLines) {
          throw new BlipException.TooLarge(
              "more than " + maxLines + " messages in a batch; send several");
        }
        lines.add(new Line(line, from, to - from));
      }
      from = to + 1;
    }
    if (lines.isEmpty()) {
      throw new BlipException.InvalidRequest(
          "the batch is empty; send one JSON object per line, {\"payload\":\"…\"}");
    }
    return lines;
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
