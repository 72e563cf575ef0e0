package io.blipmq.bench;

import io.blipmq.api.BlipException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;

/**
 * Server-sent events of one topic, at QoS 0. A publisher pipelines either POST requests, or JSON
 * lines over a WebSocket.
 *
 * <p>Servers wrap a payload differently, so a subscriber looks only for the payload, which is text:
 * a tilde, 16 letters each for the send time and the id, and padding. A letter holds four bits.
 */
final class EventStreamDialect extends Dialect {
  private static final int STAMP_BYTES = 1 + 4 * Long.BYTES;
  private static final long ONES = 0x0101_0101_0101_0101L;
  private static final long LOW_BITS = 0x0F * ONES;
  private static final long LETTERS = '@' * ONES;
  private static final char MARK = '~';
  private static final String PADDING = "x";
  private static final String COMMAND_END = "\"}";

  private final boolean posts;
  private final int payloadBytes;

  EventStreamDialect(Plan plan, boolean posts) {
    super(plan, 7878);
    requireQos0("an event stream");
    this.posts = posts;
    payloadBytes = plan.shape().messageBytes();
    if (plan.shape().topics() > 1 || payloadBytes <= STAMP_BYTES) {
      throw new BlipException.InvalidRequest(
          "an event stream needs one topic, and messages of more than " + STAMP_BYTES + " bytes");
    }
  }

  private String request(String method) {
    return "%s /api/v1/topics/%s/messages HTTP/1.1\r\nHost: %s\r\n"
        .formatted(method, topics().getFirst().replace("/", "%2F"), plan().target().getAuthority());
  }

  @Override
  void open(LoadConnection loadConnection, int index) throws IOException {
    if (loadConnection instanceof LoadSubscriber) {
      loadConnection.beginHttp(request("GET") + "Accept: text/event-stream\r\n\r\n");
      loadConnection.awaitStream();
    } else if (posts) {
      loadConnection.beginHttp("");
    } else {
      loadConnection.beginHttp(WebSocketEncoder.upgrade(plan().target(), "/ws", ""));
      loadConnection.awaitStream();
    }
  }

  @Override
  byte[] packet(int publisher, String topic) {
    String payload = MARK + PADDING.repeat(payloadBytes - 1);
    if (posts) {
      String headers = "Blipmq-Qos: 0\r\nContent-Length: " + payloadBytes + "\r\n\r\n";
      return TextDialect.bytes(request("POST") + headers + payload);
    }
    String command =
        "{\"command\":\"send\",\"delivery\":\"all\",\"topic\":\"" + topic + "\",\"msg\":\"";
    return WebSocketEncoder.frame(
        WebSocketEncoder.TEXT, TextDialect.bytes(command + payload + COMMAND_END));
  }

  @Override
  int trailerBytes() {
    return posts ? 0 : COMMAND_END.length();
  }

  @Override
  void stamp(ByteBuffer packets, int payload, long sentNanos, long id) {
    putLetters(packets, payload + 1, sentNanos);
    putLetters(packets, payload + 1 + 2 * Long.BYTES, id);
  }

  private void putLetters(ByteBuffer to, int at, long value) {
    long mask = posts ? 0 : WebSocketEncoder.MASK;
    to.putLong(at, ((value & LOW_BITS) | LETTERS) ^ mask);
    to.putLong(at + Long.BYTES, ((value >>> 4 & LOW_BITS) | LETTERS) ^ mask);
  }

  private static long letters(ByteBuffer in, int at) {
    return (in.getLong(at) & LOW_BITS) | (in.getLong(at + Long.BYTES) & LOW_BITS) << 4;
  }

  @Override
  void parse(ByteBuffer in, LoadConnection from) throws IOException {
    if (!(from instanceof LoadSubscriber loadSubscriber)) {
      in.position(in.limit()); // a refused message counts as lost
      return;
    }
    int at = findMark(in, in.position());
    while (in.limit() - at >= payloadBytes) {
      if (in.get(at + payloadBytes - 1) != PADDING.charAt(0)) {
        throw new ProtocolException("the broker sent an event with a damaged payload");
      }
      loadSubscriber.arrived(letters(in, at + 1), letters(in, at + 1 + 2 * Long.BYTES));
      at = findMark(in, at + payloadBytes);
    }
    in.position(at);
  }

  /** Returns the index of the next mark, or the limit. It skips eight bytes at a time. */
  private static int findMark(ByteBuffer in, int start) {
    int at = start;
    while (at + Long.BYTES <= in.limit() && !hasZeroByte(in.getLong(at) ^ MARK * ONES)) {
      at += Long.BYTES;
    }
    while (at < in.limit() && in.get(at) != MARK) {
      at++;
    }
    return at;
  }

  private static boolean hasZeroByte(long word) {
    return ((word - ONES) & ~word & ONES << 7) != 0;
  }
}
