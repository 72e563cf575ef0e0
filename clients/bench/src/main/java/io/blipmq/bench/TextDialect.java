package io.blipmq.bench;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Parsing shared by NATS and Redis, whose text lines give the length of the bytes that follow. */
abstract class TextDialect extends Dialect {
  static final int LINE_END = 2;
  private static final int MAX_LINE_BYTES = 1 << 20;

  TextDialect(Plan plan, int defaultPort) {
    super(plan, defaultPort);
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Returns a packet of the given head, a blank payload and CRLF. */
  final byte[] packet(String head) {
    ByteBuffer packet =
        ByteBuffer.allocate(head.length() + plan().shape().messageBytes() + LINE_END)
            .put(bytes(head));
    packet.putShort(packet.capacity() - LINE_END, (short) ('\r' << 8 | '\n'));
    return packet.array();
  }

  @Override
  final int trailerBytes() {
    return LINE_END;
  }

  /** Returns the index of the CRLF that ends the line at {@code start}; −1 if it is incomplete. */
  static int lineEnd(ByteBuffer in, int start) throws IOException {
    int limit = in.limit();
    for (int i = start; i < limit; i++) {
      if (in.get(i) == '\n') {
        return i - 1;
      }
    }
    if (limit - start > MAX_LINE_BYTES) {
      throw new ProtocolException("the broker sent an unterminated line");
    }
    return -1;
  }

  /** Parses the decimal number that ends just before {@code end}. */
  static int number(ByteBuffer in, int end) throws IOException {
    int number = 0;
    int scale = 1;
    int at = end - 1;
    for (int digit = in.get(at) - '0'; digit >= 0 && digit <= 9; digit = in.get(--at) - '0') {
      number += digit * scale;
      scale *= 10;
    }
    if (scale == 1 || number < 0) {
      throw new ProtocolException("the broker sent a length that is not a number");
    }
    return number;
  }

  static String text(ByteBuffer in, int from, int to) {
    byte[] bytes = new byte[to - from];
    in.get(from, bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
