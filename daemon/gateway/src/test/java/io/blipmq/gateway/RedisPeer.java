package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.StringJoiner;

/** A Redis client whose commands are words, and whose replies are texts: {@code [a, :1, nil]}. */
final class RedisPeer implements AutoCloseable {
  private final Socket socket;
  private final InputStream in;

  RedisPeer(int port) {
    try {
      socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setSoTimeout(30_000);
      socket.setTcpNoDelay(true);
      in = new BufferedInputStream(socket.getInputStream());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends commands in one write. */
  RedisPeer send(String... commands) {
    StringBuilder bytes = new StringBuilder();
    for (String command : commands) {
      String[] words = command.split(" ", -1);
      bytes.append('*').append(words.length).append("\r\n");
      for (String word : words) {
        bytes.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
      }
    }
    return raw(bytes.toString());
  }

  RedisPeer raw(String bytes) {
    try {
      socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void endOutput() throws IOException {
    socket.shutdownOutput();
  }

  String call(String command) {
    return send(command).next();
  }

  RedisPeer is(String command, String reply) {
    assertThat(call(command)).as(command).isEqualTo(reply);
    return this;
  }

  RedisPeer fails(String command, String beginning) {
    assertThat(call(command)).as(command).startsWith("-" + beginning);
    return this;
  }

  RedisPeer expect(String... replies) {
    for (String reply : replies) {
      assertThat(next()).isEqualTo(reply);
    }
    return this;
  }

  String next() {
    try {
      return read();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String read() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int b = in.read(); b != '\n'; b = in.read()) {
      if (b < 0) {
        throw new EOFException();
      }
      line.append((char) b);
    }
    char type = line.charAt(0);
    String rest = line.substring(1, line.length() - 1);
    if ("+-:_".indexOf(type) >= 0) {
      return type + rest;
    }
    int size = Integer.parseInt(rest);
    if (size < 0) {
      return "nil";
    }
    if (type == '$' || type == '=') {
      return new String(in.readNBytes(size + 2), 0, size, ISO_8859_1);
    }
    StringJoiner all = new StringJoiner(", ", type == '*' ? "[" : type + "[", "]");
    for (int i = type == '%' ? 2 * size : size; i > 0; i--) {
      all.add(read());
    }
    return all.toString();
  }

  void closed() throws IOException {
    assertThat(in.read()).isNegative();
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
