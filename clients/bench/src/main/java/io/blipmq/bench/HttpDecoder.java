package io.blipmq.bench;

import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Locale;

/**
 * Removes HTTP from the bytes of one connection, in place. What remains is the content of WebSocket
 * frames, or a streamed body without its chunk headers. A response with a length is checked and
 * dropped. One thread.
 */
final class HttpDecoder {
  private static final int MAX_LINE_BYTES = 8_192;
  private static final int CLOSE = 8;

  /** What follows the current run of content. */
  private enum Next {
    STATUS,
    HEADER,
    CHUNK,
    FRAME
  }

  private final StringBuilder line = new StringBuilder();
  private Next next = Next.STATUS;

  /** What follows the head that is being read, and the length of its body. */
  private Next afterHead = Next.STATUS;

  private long bodyBytes;

  /** The rest of the current run of content, and whether it is kept. */
  private long leftBytes;

  private boolean keeps;

  /** The frame header that is being read: the bytes seen, its size, and the length in it. */
  private int seenBytes;

  private int headerBytes;
  private long frameBytes;
  private boolean streaming;

  /** Returns whether the head of a stream or of a WebSocket has arrived. */
  boolean streaming() {
    return streaming;
  }

  /**
   * Decodes the bytes from {@code start} to the buffer's position, and moves the position to the
   * end of the remaining content.
   *
   * @throws IOException if the server refuses a request or ends the stream
   */
  void decode(ByteBuffer in, int start) throws IOException {
    int end = in.position();
    int at = start;
    int to = start;
    while (at < end) {
      if (leftBytes > 0) {
        int bytes = (int) Math.min(leftBytes, end - at);
        if (keeps) {
          in.put(to, in, at, bytes);
          to += bytes;
        }
        at += bytes;
        leftBytes -= bytes;
      } else if (next == Next.FRAME) {
        frameHeader(in.get(at++) & 0xFF);
      } else {
        text((char) (in.get(at++) & 0xFF));
      }
    }
    in.position(to);
  }

  /** RFC 6455, section 5.2. A server does not mask its frames. */
  private void frameHeader(int octet) throws IOException {
    seenBytes++;
    if (seenBytes == 1) {
      int opcode = octet & 0xF;
      if (opcode == CLOSE) {
        throw new EOFException("the broker closed the WebSocket");
      }
      keeps = opcode < CLOSE;
      return;
    }
    if (seenBytes == 2) {
      headerBytes = octet == 127 ? 10 : octet == 126 ? 4 : 2;
      frameBytes = headerBytes == 2 ? octet : 0;
    } else {
      frameBytes = frameBytes << 8 | octet;
    }
    if (seenBytes == headerBytes) {
      leftBytes = frameBytes;
      seenBytes = 0;
    }
  }

  private void text(char character) throws IOException {
    if (character == '\n') {
      try {
        line();
      } catch (NumberFormatException e) {
        throw new ProtocolException("the broker sent a length that is not a number: " + line);
      }
      line.setLength(0);
    } else if (line.length() == MAX_LINE_BYTES) {
      throw new ProtocolException("the broker sent an unterminated line");
    } else if (character != '\r') {
      line.append(character);
    }
  }

  private void line() throws IOException {
    if (next == Next.STATUS) {
      status(line.toString());
    } else if (next == Next.HEADER) {
      header(line.toString().toLowerCase(Locale.ROOT));
    } else if (!line.isEmpty()) {
      leftBytes = Long.parseLong(line, 0, line.length(), 16);
      if (leftBytes == 0) {
        throw new EOFException("the broker ended the stream");
      }
    }
  }

  private void status(String status) throws ProtocolException {
    boolean upgrades = status.startsWith("HTTP/1.1 101");
    if (!upgrades && !status.startsWith("HTTP/1.1 2")) {
      throw new ProtocolException("the broker says " + status);
    }
    next = Next.HEADER;
    afterHead = upgrades ? Next.FRAME : Next.STATUS;
    bodyBytes = upgrades ? 0 : Long.MAX_VALUE;
  }

  private void header(String header) {
    if (header.isEmpty()) {
      next = afterHead;
      leftBytes = bodyBytes;
      streaming = afterHead != Next.STATUS || bodyBytes == Long.MAX_VALUE;
      keeps = streaming;
    } else if (header.startsWith("content-length:")) {
      bodyBytes = Long.parseLong(header.substring(header.indexOf(':') + 1).strip());
    } else if (header.startsWith("transfer-encoding:")) {
      afterHead = Next.CHUNK;
      bodyBytes = 0;
    }
  }
}
