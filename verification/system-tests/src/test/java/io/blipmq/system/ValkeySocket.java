package io.blipmq.system;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/** A connection that speaks RESP and keeps the type of each value. One character is one byte. */
final class ValkeySocket implements AutoCloseable {
  private final Socket socket;
  private final InputStream in;

  /** A reply: its first byte, then a text or elements. A null has the text {@code -1}, or none. */
  record Value(char type, String text, List<Value> items) {
    static Value text(String text) {
      return new Value('$', text, List.of());
    }

    Value with(List<Value> elements) {
      return new Value(type, text, elements);
    }

    Value get(int index) {
      return items.get(index);
    }

    @Override
    public String toString() {
      return type + text + (items.isEmpty() ? "" : items.toString());
    }
  }

  ValkeySocket(int port) {
    try {
      socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setSoTimeout(60_000);
      socket.setTcpNoDelay(true);
      in = new BufferedInputStream(socket.getInputStream());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Value call(String... command) {
    send(List.of(List.of(command)));
    return read();
  }

  /** Sends commands in one write. */
  void send(List<List<String>> commands) {
    StringBuilder out = new StringBuilder();
    for (List<String> command : commands) {
      out.append('*').append(command.size()).append("\r\n");
      command.forEach(word -> out.append('$').append(word.length()).append("\r\n" + word + "\r\n"));
    }
    try {
      socket.getOutputStream().write(out.toString().getBytes(ISO_8859_1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Value read() {
    try {
      String line = line();
      char type = line.charAt(0);
      String rest = line.substring(1);
      if ("$=*%>~".indexOf(type) < 0 || rest.equals("-1")) {
        return new Value(type == '$' ? 'n' : type, rest, List.of());
      }
      int count = Integer.parseInt(rest);
      if (type == '$' || type == '=') {
        String text = new String(in.readNBytes(count), ISO_8859_1);
        return new Value(type, text + line(), List.of());
      }
      List<Value> items = new ArrayList<>();
      while (items.size() < (type == '%' ? 2 * count : count)) {
        items.add(read());
      }
      return new Value(type, "", items);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int b = in.read(); b != '\n'; b = in.read()) {
      if (b < 0) {
        throw new EOFException("the server has closed the connection");
      }
      line.append((char) b);
    }
    return line.substring(0, line.length() - 1);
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
