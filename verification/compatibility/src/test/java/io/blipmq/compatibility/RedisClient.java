package io.blipmq.compatibility;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** A Redis connection that turns each RESP2 or RESP3 reply into an {@link Answer}. One thread. */
final class RedisClient implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 30_000;
  private static final Pattern ENTRY_ID = Pattern.compile("\\d+-\\d+");

  /** The milliseconds of an entry ID, which differ in every run. */
  private static final Pattern TIME = Pattern.compile("\\b\\d{13}(?=-)");

  private final Socket socket;
  private final InputStream in;

  RedisClient(Socket socket) throws IOException {
    this.socket = socket;
    socket.setSoTimeout(TIMEOUT_MILLIS);
    in = new BufferedInputStream(socket.getInputStream());
  }

  /** Connects and logs in with {@link Broker#API_KEY}. */
  static RedisClient connect(int port) throws IOException {
    var client = new RedisClient(new Socket(InetAddress.getLoopbackAddress(), port));
    client.run(List.of("AUTH", Broker.API_KEY), true);
    return client;
  }

  /**
   * Sends a command, unless it is empty, and reads one reply.
   *
   * @param whole whether the whole reply is a fact, or only the names in it
   */
  Answer run(List<String> command, boolean whole) throws IOException {
    if (!command.isEmpty()) {
      var request = new StringBuilder("*" + command.size() + "\r\n");
      for (String word : command) {
        int bytes = word.getBytes(StandardCharsets.UTF_8).length;
        request.append('$').append(bytes).append("\r\n").append(word).append("\r\n");
      }
      socket.getOutputStream().write(request.toString().getBytes(StandardCharsets.UTF_8));
    }
    List<String> strings = new ArrayList<>();
    String reply = read(strings);
    String text = String.join(" ", strings);
    if (reply.startsWith("-")) {
      return new Answer(text.startsWith("ERR unknown command") ? Answer.UNKNOWN : reply, text);
    }
    var answer =
        new Answer(
            whole ? TIME.matcher(reply).replaceAll("TIME") : "type " + reply.charAt(0), text);
    if (!whole) {
      strings.stream()
          .flatMap(String::lines)
          .map(line -> line.replaceFirst(":.*", ""))
          .filter(name -> name.matches("[a-z][a-z_-]*"))
          .forEach(name -> answer.facts().add("has " + name));
    }
    List<String> ids = strings.stream().filter(ENTRY_ID.asMatchPredicate()).toList();
    if (!ids.isEmpty()) {
      answer.values().put("entry", ids);
    }
    return answer;
  }

  /** Returns a reply as one line, with only the code of an error, and collects its strings. */
  private String read(List<String> strings) throws IOException {
    String line = line();
    char type = line.charAt(0);
    String rest = line.substring(1);
    if (type == '-') {
      strings.add(rest);
      return line.replaceFirst(" .*", "");
    }
    if ("$=*%~>".indexOf(type) < 0 || rest.equals("-1")) {
      return line;
    }
    int size = Integer.parseInt(rest);
    if (type == '$' || type == '=') {
      String value = new String(in.readNBytes(size), StandardCharsets.UTF_8);
      line();
      strings.add(value);
      return '"' + value + '"';
    }
    List<String> elements = new ArrayList<>();
    for (int left = type == '%' ? 2 * size : size; left > 0; left--) {
      elements.add(read(strings));
    }
    return (type == '*' ? "" : type) + elements.toString();
  }

  private String line() throws IOException {
    var line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the broker closed the Redis connection");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
