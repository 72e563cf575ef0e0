package io.blipmq.bench;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * NATS. QoS 1 uses JetStream: a file-backed stream stores and confirms each publish, and a push
 * consumer delivers it to each subscriber. A subscriber acknowledges the last message of each read,
 * which covers all earlier ones.
 */
final class NatsDialect extends TextDialect {
  private static final String HELLO = "CONNECT {\"verbose\":false,\"pedantic\":false}\r\nPING\r\n";
  private static final int MAX_UNACKNOWLEDGED = 16_384;

  private final String stream = "bench-" + UUID.randomUUID();

  /** The prefix of the inbox subjects; each connection appends its number. */
  private final String inbox = "_INBOX." + UUID.randomUUID() + ".";

  NatsDialect(Plan plan) {
    super(plan, 4222);
  }

  private String subjects() {
    return allTopics("*").replace('/', '.');
  }

  @Override
  void open(LoadConnection loadConnection, int index) throws IOException {
    boolean subscribes = loadConnection instanceof LoadSubscriber;
    if (!confirms()) {
      loadConnection.ask(bytes((subscribes ? "SUB " + subjects() + " 1\r\n" : "") + HELLO), 1);
      return;
    }
    // An existing stream is left unchanged.
    request(
        "STREAM.CREATE." + stream,
        """
        {"name":"%s","subjects":["%s"],"storage":"file"}\
        """
            .formatted(stream, subjects()));
    String own = inbox + (subscribes ? "to" : "from") + index;
    loadConnection.ask(bytes("SUB " + own + " 1\r\n" + HELLO), 1);
    if (subscribes) {
      request(
          "CONSUMER.CREATE." + stream,
          """
          {"stream_name":"%s","config":{"deliver_subject":"%s","deliver_policy":"new",\
          "ack_policy":"all","max_ack_pending":%d}}\
          """
              .formatted(stream, own, MAX_UNACKNOWLEDGED));
    }
  }

  /** Sends a JetStream API request, and waits for its response. */
  private void request(String what, String json) throws IOException {
    try (LoadConnection loadConnection = new LoadConnection(this, 1 << 16)) {
      loadConnection.ask(bytes("SUB " + inbox + "api 1\r\n" + HELLO), 1);
      loadConnection.ask(
          bytes("PUB $JS.API.%s %sapi %d\r\n%s\r\n".formatted(what, inbox, json.length(), json)),
          1);
    }
  }

  @Override
  void end() throws IOException {
    if (confirms()) {
      request("STREAM.DELETE." + stream, "");
    }
  }

  @Override
  byte[] packet(int publisher, String topic) {
    String reply = confirms() ? " " + inbox + "from" + publisher : "";
    return packet(
        "PUB %s%s %d\r\n".formatted(topic.replace('/', '.'), reply, plan().shape().messageBytes()));
  }

  @Override
  void parse(ByteBuffer in, LoadConnection from) throws IOException {
    int start = in.position();
    int last = -1;
    for (int end = lineEnd(in, start); end >= 0; end = lineEnd(in, start)) {
      int next = end + LINE_END;
      if (in.get(start) == 'M') {
        int payload = next;
        int length = number(in, end);
        next = payload + length + LINE_END;
        if (next > in.limit()) {
          break;
        }
        if (from instanceof LoadSubscriber loadSubscriber) {
          loadSubscriber.arrived(in, payload);
          last = end;
        } else {
          checkAnswer(in, payload, length);
          from.answered();
        }
      } else {
        line(text(in, start, end), from);
      }
      start = next;
    }
    in.position(start);
    if (last >= 0 && confirms()) {
      acknowledge(in, last, from);
    }
  }

  /** A publish that was stored is answered with <code>{"stream":…</code>. */
  private static void checkAnswer(ByteBuffer in, int payload, int length) throws IOException {
    if (length < 3 || in.get(payload + 2) != 's') {
      String answer = text(in, payload, payload + length);
      if (answer.contains("\"error\"")) {
        throw new ProtocolException("NATS says " + answer);
      }
    }
  }

  private void line(String line, LoadConnection from) throws IOException {
    if (line.startsWith("-ERR")) {
      throw new ProtocolException("NATS says " + line);
    }
    if (line.startsWith("INFO") && confirms() && !line.contains("\"jetstream\":true")) {
      throw new ProtocolException(
          "this NATS server has JetStream disabled, so it cannot confirm messages; start"
              + " it with --jetstream, or use --qos 0");
    }
    if (line.equals("PING")) {
      from.out(6).put(bytes("PONG\r\n"));
    } else if (line.equals("PONG")) {
      from.answered();
    }
  }

  /** The line is {@code MSG subject sid reply bytes}. */
  private static void acknowledge(ByteBuffer in, int end, LoadConnection from) {
    int behind = end;
    while (in.get(behind) != ' ') {
      behind--;
    }
    int start = behind - 1;
    while (in.get(start) != ' ') {
      start--;
    }
    byte[] answer = bytes("PUB" + text(in, start, behind) + " 4\r\n+ACK\r\n");
    from.out(answer.length).put(answer);
  }
}
