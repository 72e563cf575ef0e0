package io.blipmq.system.requests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.function.Predicate;

/** A client's socket. It sends and receives strings with one character per byte. One thread. */
final class Peer implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 30_000;
  private static final int SMALL_BUFFER_BYTES = 4096;

  private final Socket socket = new Socket();
  private final byte[] buffer = new byte[16 << 10];
  private final StringBuilder received = new StringBuilder();

  private Peer() {}

  /** Connects; little of what a stalling peer does not read fits into the kernel. */
  static Peer connect(int port, boolean stalling) throws IOException {
    var peer = new Peer();
    if (stalling) {
      peer.socket.setReceiveBufferSize(SMALL_BUFFER_BYTES);
    }
    return peer.open(port);
  }

  /** Binds first, because connections to different listeners can otherwise share an address. */
  static Peer connectFromOwnPort(int port) throws IOException {
    var peer = new Peer();
    peer.socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    return peer.open(port);
  }

  private Peer open(int port) throws IOException {
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    return this;
  }

  void send(String bytes) throws IOException {
    send(bytes.getBytes(ISO_8859_1));
  }

  void send(byte[] bytes) throws IOException {
    try {
      socket.getOutputStream().write(bytes);
    } catch (SocketException closed) {
      // The broker may answer any request by closing the connection.
    }
  }

  /** Sends, and returns what arrives until it is complete or the broker closes the connection. */
  String exchange(String bytes, Predicate<String> isComplete) throws IOException {
    int start = received.length();
    send(bytes);
    boolean open = true;
    while (open && !isComplete.test(received.substring(start))) {
      open = read();
    }
    return received.substring(start);
  }

  /** Returns all that has arrived so far, without waiting. */
  String received() throws IOException {
    boolean open = true;
    while (open && socket.getInputStream().available() > 0) {
      open = read();
    }
    return received.toString();
  }

  /** Forgets what has arrived. */
  void clear() {
    received.setLength(0);
  }

  private boolean read() throws IOException {
    try {
      int count = socket.getInputStream().read(buffer);
      received.append(new String(buffer, 0, Math.max(count, 0), ISO_8859_1));
      return count > 0;
    } catch (SocketException reset) {
      return false;
    }
  }

  /** Returns the address as the broker lists it. */
  String address() {
    return "127.0.0.1:" + socket.getLocalPort();
  }

  /** Ends the connection as the kernel does for a process that dies with unread replies. */
  void reset() throws IOException {
    socket.setSoLinger(true, 0);
    socket.close();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
