package io.blipmq.server;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** Identifies the program that already listens on this broker's address. */
final class PortProbe {
  private static final int MILLIS = 1_000;
  private static final int MAX_BYTES = 1_024;
  private static final String QUESTION =
      "GET /api/v1/openapi.json HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

  private PortProbe() {}

  /** Returns whether a BlipMQ broker listens there. One that requires TLS is not recognized. */
  static boolean isBroker(InetSocketAddress address) {
    InetAddress host = address.getAddress();
    try (Socket socket = new Socket()) {
      socket.setSoTimeout(MILLIS);
      socket.connect(
          new InetSocketAddress(
              host.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : host,
              address.getPort()),
          MILLIS);
      socket.getOutputStream().write(QUESTION.getBytes(StandardCharsets.US_ASCII));
      InputStream answer = socket.getInputStream();
      return new String(answer.readNBytes(MAX_BYTES), StandardCharsets.UTF_8).contains("BlipMQ");
    } catch (IOException e) {
      return false;
    }
  }
}
