package io.blipmq.compatibility;

import io.blipmq.server.BlipServer;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs steps against a daemon: commands, HTTP requests, Redis commands and a little MQTT.
 * scenario/session.txt describes their syntax. One thread.
 */
final class Session implements AutoCloseable {
  private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{([\\w-]+)(?::(\\d))?}");
  private static final Pattern HEADER = Pattern.compile("([A-Z][\\w-]*): (.*)");
  private static final List<String> HEADERS =
      List.of("Blipmq-Bookmarks", "Content-Range", "Repr-Digest", "Retry-After");

  /** The members of these change with the release's description of itself, and with uptime. */
  private static final List<String> VARYING = List.of("/api/v1/openapi.json", "/api/v1/history");

  private final BlipServer server;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<String, List<String>> variables = new HashMap<>();
  private final List<Socket> sockets = new ArrayList<>();
  private final Map<String, RedisClient> redisClients = new HashMap<>();

  /** Closing the session closes the server. */
  Session(BlipServer server, Path folder) {
    this.server = server;
    set("workFolder", folder.toString());
    set("brokerAddress", Broker.address(server));
    set("apiKey", Broker.API_KEY);
  }

  /** Starts a daemon in the folder, with a webhook that gets no message but has metrics. */
  static Session start(Path folder) throws Exception {
    Files.writeString(folder.resolve("file.txt"), "from a file");
    Files.writeString(folder.resolve("blipmq.toml"), "port = 0");
    var receiver = new Socket();
    receiver.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    String webhook =
        "name=hook;topic=hooked;allow_private=true;secret=whsec_%s;url=http://127.0.0.1:%d/"
            .formatted("A".repeat(32), receiver.getLocalPort());
    Map<String, String> environment = Map.of("BLIPMQ_CONNECTORS_WEBHOOKS", webhook);
    var session = new Session(Broker.start(folder.resolve("journal"), environment), folder);
    session.sockets.add(receiver);
    return session;
  }

  /** Restores a release's backup in the folder, and starts a daemon with it. */
  static Session restore(Path archive, Path folder) throws Exception {
    Path backup = Archives.unpack(archive, folder.resolve("backup"));
    Path journal = folder.resolve("journal");
    Commands.Result restored =
        Commands.run(
            List.of("restore", backup.toString(), "--wal", journal.toString()), "", Map.of());
    if (restored.exitCode() != 0) {
      throw new IllegalStateException("cannot restore " + archive + ": " + restored.err());
    }
    return new Session(Broker.start(journal, Map.of()), folder);
  }

  BlipServer server() {
    return server;
  }

  int port() {
    return server.port();
  }

  void set(String variable, String value) {
    variables.put(variable, List.of(value));
  }

  Answer run(String step) throws Exception {
    List<String> words =
        WORD.matcher(step)
            .results()
            .map(word -> expand(word.group(1) != null ? word.group(1) : word.group(2)))
            .toList();
    List<String> rest = words.subList(1, words.size());
    Answer answer =
        switch (words.getFirst()) {
          case "blipmq" -> command(rest);
          case "monitor" -> request("GET", server.httpPort().orElseThrow(), rest);
          case "mqtt" -> mqtt(rest.get(0), rest.get(1), rest.get(2));
          case "redis" -> redis("first").run(rest, true);
          case "redis-names" -> redis("first").run(rest, false);
          case "redis-other" -> redis("other").run(rest, true);
          case "stop" -> {
            server.close();
            yield new Answer("done", "");
          }
          default -> request(words.getFirst(), server.port(), rest);
        };
    variables.putAll(answer.values());
    return answer;
  }

  /** Runs recorded steps, and lists what their answers have lost. */
  List<String> replay(List<Facts> steps) throws Exception {
    List<String> lost = new ArrayList<>();
    for (Facts step : steps) {
      Answer answer = run(step.subject());
      String got = "; the answer began: %.300s".formatted(answer.text().strip());
      lost.addAll(
          answer.understood()
              ? step.lostIn(answer.facts()).stream().map(line -> line + got).toList()
              : List.of(step.subject() + " is refused: " + answer.text().strip()));
    }
    return lost;
  }

  private String expand(String word) {
    return VARIABLE
        .matcher(word.replace("\\n", "\n"))
        .replaceAll(variable -> {
          List<String> values = variables.getOrDefault(variable.group(1), List.of());
          int index = variable.group(2) == null ? 0 : Integer.parseInt(variable.group(2)) - 1;
          return Matcher.quoteReplacement(index < values.size() ? values.get(index) : "unset");
        });
  }

  private RedisClient redis(String name) throws IOException {
    RedisClient client = redisClients.get(name);
    if (client == null) {
      client = RedisClient.connect(server.port());
      redisClients.put(name, client);
    }
    return client;
  }

  private Answer command(List<String> words) throws ReflectiveOperationException {
    int input = words.indexOf("<<<");
    Commands.Result result =
        Commands.run(
            input < 0 ? words : words.subList(0, input),
            input < 0 ? "" : words.get(input + 1),
            Map.of("BLIPMQ_ADDR", Broker.address(server), "BLIPMQ_API_KEY", Broker.API_KEY));
    Answer answer =
        new Answer("exit " + result.exitCode(), result.out() + result.err())
            .withJson("", result.out())
            .withJson("error", result.err());
    if (words.getFirst().equals("wal")) {
      // The journal includes the warm-up of the load generator, whose size depends on timing.
      answer.facts().removeIf(fact -> fact.startsWith(".messages = "));
    }
    if (words.getFirst().equals("sub") && !result.out().startsWith("{")) {
      answer.facts().add("prints \"" + result.out().replace("\n", "\\n") + "\"");
    }
    return answer;
  }

  private Answer request(String method, int port, List<String> words)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + words.getFirst()))
            .header("Authorization", "Bearer " + Broker.API_KEY);
    String body = "";
    for (String word : words.subList(1, words.size())) {
      Matcher header = HEADER.matcher(word);
      if (header.matches()) {
        request.setHeader(header.group(1), header.group(2));
      } else {
        body = word;
      }
    }
    request.method(method, HttpRequest.BodyPublishers.ofString(body));
    var response = http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
    String type = response.headers().firstValue("Content-Type").orElse("").replaceFirst(";.*", "");
    Answer answer = read(("status " + response.statusCode() + " " + type).strip(), response.body());
    HEADERS.stream()
        .filter(name -> response.headers().firstValue(name).isPresent())
        .forEach(name -> answer.facts().add("header " + name));
    if (words.getFirst().equals("/metrics")) {
      return answer.withMetrics();
    }
    boolean json = type.endsWith("json") || type.equals("text/event-stream");
    boolean varies = response.statusCode() == 200 && VARYING.contains(words.getFirst());
    return json && !varies ? answer.withJson("", answer.text()) : answer;
  }

  /** Reads a body, or a stream up to its first message. */
  private static Answer read(String status, InputStream body) throws IOException {
    try (var reader = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8))) {
      if (!status.endsWith("text/event-stream")) {
        return new Answer(status, reader.readAllAsString());
      }
      Events events = Events.read(reader);
      var answer = new Answer(status, events.data());
      answer.facts().add("begins with " + events.fields());
      answer.values().put("eventId", List.of(events.lastId()));
      return answer;
    }
  }

  /** Connects with a lasting session, publishes a retained message, and stays connected. */
  private Answer mqtt(String client, String topic, String payload) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    sockets.add(socket);
    // The first text is the protocol's name; then version 4, with a password, without keep-alive.
    byte[] connect = {0, 4, 'M', 'Q', 'T', 'T', 4, (byte) 0xC0, 0, 0};
    send(socket, 0x10, connect, texts(client, client, Broker.API_KEY));
    int refusal = socket.getInputStream().readNBytes(4)[3];
    send(socket, 0x33, texts(topic), ("\0\1" + payload).getBytes(StandardCharsets.UTF_8));
    int confirmation = socket.getInputStream().readNBytes(4)[0];
    return new Answer("return code %d, then packet 0x%x".formatted(refusal, confirmation), "");
  }

  private static void send(Socket socket, int type, byte[] first, byte[] rest) throws IOException {
    socket.getOutputStream().write(new byte[] {(byte) type, (byte) (first.length + rest.length)});
    socket.getOutputStream().write(first);
    socket.getOutputStream().write(rest);
  }

  private static byte[] texts(String... texts) throws IOException {
    var bytes = new ByteArrayOutputStream();
    for (String text : texts) {
      new DataOutputStream(bytes).writeUTF(text);
    }
    return bytes.toByteArray();
  }

  @Override
  public void close() throws IOException {
    http.shutdownNow();
    for (RedisClient client : redisClients.values()) {
      client.close();
    }
    server.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
