package io.blipmq.gateway.redis;

import io.netty.buffer.ByteBuf;

/**
 * Follows a stream of RESP replies that arrives in arbitrary pieces, to tell where a push may be
 * inserted. One thread at a time.
 */
final class ReplyBoundaries {
  /** The values that the current reply still lacks. */
  private long missingValues;

  /** The bytes that the current bulk string still lacks, with its CR LF. */
  private long missingBytes;

  /** The first byte of the current line; 0 between lines. */
  private byte type;

  private long number;
  private boolean negative;

  boolean isAtBoundary() {
    return type == 0 && missingValues == 0 && missingBytes == 0;
  }

  /** Consumes the next bytes of the stream. */
  void follow(ByteBuf bytes) {
    while (bytes.isReadable()) {
      if (missingBytes > 0) {
        int skipped = (int) Math.min(missingBytes, bytes.readableBytes());
        bytes.skipBytes(skipped);
        missingBytes -= skipped;
      } else {
        follow(bytes.readByte());
      }
    }
  }

  private void follow(byte next) {
    if (type == 0) {
      type = next;
      number = 0;
      negative = false;
    } else if (next == '\n') {
      endLine();
    } else if (next >= '0' && next <= '9') {
      number = 10 * number + next - '0';
    } else {
      negative |= next == '-';
    }
  }

  private void endLine() {
    missingValues = Math.max(0, missingValues - 1);
    if (!negative) {
      switch (type) {
        case '$', '=' -> missingBytes = number + 2;
        case '*', '>' -> missingValues += number;
        case '%' -> missingValues += 2 * number;
        default -> {}
      }
    }
    type = 0;
  }
}
