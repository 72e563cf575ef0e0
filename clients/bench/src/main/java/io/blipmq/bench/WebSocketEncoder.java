package io.blipmq.bench;

import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Encodes what a WebSocket client sends (RFC 6455). */
final class WebSocketEncoder {
  /** All its bytes are equal, so that it fits at any position. A broker might skip a mask of 0. */
  static final long MASK = 0x5A5A_5A5A_5A5A_5A5AL;

  static final int TEXT = 1;
  static final int BINARY = 2;

  private static final int FINAL = 0x80;
  private static final int MASKED = 0x80;

  private WebSocketEncoder() {}

  /** Returns the opening request, with further header lines that each end in CRLF. */
  static String upgrade(URI target, String path, String headers) {
    return """
    GET %s HTTP/1.1\r
    Host: %s\r
    Connection: Upgrade\r
    Upgrade: websocket\r
    Sec-WebSocket-Key: YmxpcG1xIGJlbmNobWFyaw==\r
    Sec-WebSocket-Version: 13\r
    %s\r
    """
        .formatted(path, target.getAuthority(), headers);
  }

  /** Returns a message as one masked frame. */
  static byte[] frame(int opcode, byte[] message) {
    ByteBuffer frame = ByteBuffer.allocate(14 + message.length).put((byte) (FINAL | opcode));
    if (message.length < 126) {
      frame.put((byte) (MASKED | message.length));
    } else if (message.length <= 0xFFFF) {
      frame.put((byte) (MASKED | 126)).putShort((short) message.length);
    } else {
      frame.put((byte) (MASKED | 127)).putLong(message.length);
    }
    frame.putInt((int) MASK);
    for (byte octet : message) {
      frame.put((byte) (octet ^ MASK));
    }
    return Arrays.copyOf(frame.array(), frame.position());
  }
}
