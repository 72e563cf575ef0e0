package io.blipmq.stress;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.StringJoiner;

/** A connection that speaks plain RESP2, with values of one line of ASCII. One thread. */
final class RedisSocket implements AutoCloseable {
  private final Socket socket = new Socket();
  private final BufferedReader in;

  /** Connects to host:port; the time limit is for that and for each reply. */
  RedisSocket(String address, int timeoutSeconds) throws IOException {
    URI server = URI.create("redis://" + address);
    socket.connect(
        new InetSocketAddress(server.getHost(), server.getPort()), timeoutSeconds * 1000);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(timeoutSeconds * 1000);
    in = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
  }

  RedisSocket send(String... words) throws IOException {
    StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      request.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    socket.getOutputStream().write(request.toString().getBytes(US_ASCII));
    return this;
  }

  String call(String... words) throws IOException {
    return send(words).reply();
  }

  /**
   * Reads a reply as text: a value (empty for null), an array's values separated by spaces, or an
   * integer or error with its type prefix.
   */
  String reply() throws IOException {
    String line = line();
    if (line.startsWith("*")) {
      StringJoiner values = new StringJoiner(" ");
      for (int left = Integer.parseInt(line.substring(1)); left > 0; left--) {
        values.add(reply());
      }
      return values.toString();
    }
    if (!line.startsWith("$")) {
      return line;
    }
    return line.equals("$-1") ? "" : line();
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int c = in.read(); c != '\n'; c = in.read()) {
      if (c < 0) {
        throw new EOFException();
      }
      line.append((char) c);
    }
    return line.toString().strip();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
