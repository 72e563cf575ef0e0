package io.blipmq.connectors.bridge;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.function.Consumer;

/** The client's side of a WebSocket (RFC 6455), read as one stream of bytes. One thread reads. */
final class WebSocketStream extends InputStream {
  static final int BINARY = 2;
  static final int PONG = 10;

  private static final int CLOSE = 8;
  private static final int PING = 9;
  private static final int MAX_CONTROL_BYTES = 125;
  private static final int MAX_HEAD_BYTES = 16 << 10;
  private static final String GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  private static final SecureRandom RANDOM = new SecureRandom();

  private final DataInputStream in;
  private final Consumer<byte[]> pinged;

  /** Bytes of the current frame that have not been read. */
  private long left;

  WebSocketStream(DataInputStream in, Consumer<byte[]> pinged) {
    this.in = in;
    this.pinged = pinged;
  }

  /** Upgrades an HTTP connection. The exception never shows the path, which may hold a secret. */
  static void handshake(DataInputStream in, OutputStream out, String authority, String path)
      throws IOException {
    byte[] nonce = new byte[16];
    RANDOM.nextBytes(nonce);
    String key = Base64.getEncoder().encodeToString(nonce);
    String request =
        String.join(
            "\r\n",
            "GET " + path + " HTTP/1.1",
            "Host: " + authority,
            "User-Agent: BlipMQ",
            "Upgrade: websocket",
            "Connection: Upgrade",
            "Sec-WebSocket-Key: " + key,
            "Sec-WebSocket-Version: 13",
            "Sec-WebSocket-Protocol: mqtt",
            "\r\n");
    out.write(request.getBytes(StandardCharsets.US_ASCII));
    out.flush();
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int next = in.read();
      if (next < 0 || head.length() == MAX_HEAD_BYTES) {
        throw new IOException(
            "the server does not support WebSocket; check the URL's scheme and port");
      }
      head.append((char) next);
    }
    String answer = head.toString();
    if (!answer.startsWith("HTTP/1.1 101") || !answer.contains(accept(key))) {
      String status =
          answer.matches("(?s)HTTP/1\\.. \\d{3}.*") ? answer.substring(9, 12) : "no HTTP";
      throw new IOException(
          "the server refused the WebSocket upgrade with " + status + "; check the path");
    }
  }

  private static String accept(String key) {
    try {
      byte[] text = (key + GUID).getBytes(StandardCharsets.US_ASCII);
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("SHA-1").digest(text));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM must support SHA-1", e);
    }
  }

  /** Returns a complete, masked frame. */
  static byte[] frame(int opcode, byte[] payload) {
    int length = payload.length;
    int extra = length < 126 ? 0 : length <= 0xFFFF ? 2 : 8;
    ByteBuffer frame = ByteBuffer.allocate(6 + extra + length).put((byte) (0x80 | opcode));
    switch (extra) {
      case 0 -> frame.put((byte) (0x80 | length));
      case 2 -> frame.put((byte) (0x80 | 126)).putShort((short) length);
      default -> frame.put((byte) (0x80 | 127)).putLong(length);
    }
    byte[] mask = new byte[4];
    RANDOM.nextBytes(mask);
    frame.put(mask);
    for (int i = 0; i < length; i++) {
      frame.put((byte) (payload[i] ^ mask[i & 3]));
    }
    return frame.array();
  }

  @Override
  public int read() throws IOException {
    nextData();
    left--;
    return in.read();
  }

  @Override
  public int read(byte[] target, int start, int length) throws IOException {
    nextData();
    int count = in.read(target, start, (int) Math.min(length, left));
    left -= Math.max(0, count);
    return count;
  }

  private void nextData() throws IOException {
    while (left == 0) {
      int opcode = in.readUnsignedByte() & 0x0F;
      int size = in.readUnsignedByte();
      long length = size == 126 ? in.readUnsignedShort() : size == 127 ? in.readLong() : size;
      if (size > 127 || length < 0 || (opcode >= CLOSE && length > MAX_CONTROL_BYTES)) {
        throw new IOException("the server sent a malformed WebSocket frame");
      }
      switch (opcode) {
        case CLOSE -> throw new EOFException();
        case PING -> pinged.accept(in.readNBytes((int) length));
        case PONG -> in.skipNBytes(length);
        default -> left = length;
      }
    }
  }
}
