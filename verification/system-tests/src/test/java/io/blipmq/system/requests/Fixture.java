package io.blipmq.system.requests;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** One {@link Target} in the broker, under names of its own. One thread. */
final class Fixture implements AutoCloseable {
  /** The last level of every fixture's topic begins with this. */
  static final String TOPIC_PREFIX = "fixture-";

  /** The payloads, keys and headers of the stored messages contain this. */
  static final String CONTENT = "confidential";

  static final String DELAYED_KEY = "reminder";

  private static final Pattern VARIABLE = Pattern.compile("\\$\\{(\\w+)}");
  private static final String JSON_LINES = "Content-Type:application/x-ndjson";

  private final SmallBroker broker;
  private final Target target;
  private final String topic;
  private final String name;
  private final String path;
  private final Map<String, String> variables = new HashMap<>();
  private Optional<Peer> session = Optional.empty();
  private @Nullable State initialState;

  private Fixture(SmallBroker broker, Target target, Key key) {
    this.broker = broker;
    this.target = target;
    int number = broker.nextFixture();
    topic = key.label() + "/" + TOPIC_PREFIX + number;
    name = "item-" + number;
    path = "/topics/" + topic;
    variables.putAll(Map.of("topic", topic, "other", topic + "-other", "name", name));
    variables.putAll(Map.of("key", key.secret(), "payload", "new", "entry", "1-0"));
    variables.putAll(Map.of("receipt", "none", "delayed", "1"));
  }

  /** Creates a fixture that the key's permissions cover. */
  static Fixture create(SmallBroker broker, Target target, Key key) throws IOException {
    var fixture = new Fixture(broker, target, key);
    fixture.fill();
    return fixture;
  }

  private void fill() throws IOException {
    switch (target) {
      case MISSING -> {}
      case TOPIC -> fillTopic();
      case LIST -> broker.redis("RPUSH", topic, CONTENT, CONTENT + 1, CONTENT + 2);
      case EMPTY_LIST -> {
        broker.redis("RPUSH", topic, CONTENT);
        broker.redis("LPOP", topic);
        // A pop is settled after its reply is written, but before the connection's next command.
        broker.redis("PING");
      }
      case STREAM -> {
        addEntries();
        broker.redis("XGROUP", "CREATE", topic, "workers", "0");
        broker.redis("XREADGROUP", "GROUP", "workers", "anna", "COUNT", "1", "STREAMS", topic, ">");
      }
      case DECLARED_STREAM -> {
        broker.require("PUT", path, "{\"retention\":{\"messages\":1000}}");
        addEntries();
      }
    }
  }

  private void addEntries() throws IOException {
    variables.put("entry", broker.redis("XADD", topic, "*", "a", CONTENT).replaceFirst(".* ", ""));
    broker.redis("XADD", topic, "*", "a", CONTENT);
    broker.redis("XADD", topic, "*", "a", CONTENT);
  }

  private void fillTopic() throws IOException {
    broker.require("PUT", path, "{\"retention\":{\"messages\":1000}}");
    String lines =
        """
        {"payload":"?","key":"?-0","headers":{"h":"?"}}
        {"payload":"?","key":"?-1","headers":{"h":"?"}}
        {"payload":"?","key":"reminder","headers":{"h":"reminder"},"delay_ms":3600000}
        """;
    broker.require("POST", path + "/messages", JSON_LINES, lines.replace("?", CONTENT));
    variables.put(
        "id",
        broker
            .require("POST", path + "/messages", "Blipmq-Header-Blip-Retain:true", CONTENT)
            .path("id")
            .asString(""));
    String receive = path + "/receive?group=workers&max=1&wait=20s&ack_deadline_ms=3600000";
    String rejected = broker.require("POST", receive).at("/messages/0/receipt").asString();
    broker.require(
        "POST", path + "/nack", "{\"receipts\":[\"" + rejected + "\"],\"dead_letter\":true}");
    variables.put("receipt", broker.require("POST", receive).at("/messages/0/receipt").asString());
    variables.put("delayed", broker.get(path + "/delayed").at("/delayed/0/id").asString());
    broker.require(
        "PUT",
        "/schedules/" + name,
        "{\"cron\":\"0 0 * FEB MON#5\",\"topic\":\"%s\",\"message\":{\"payload\":\"%s\"}}"
            .formatted(topic, CONTENT));
    broker.require("POST", "/keys", "{\"name\":\"" + name + "\",\"watch\":true}");
    var mqtt = new MqttDialect(4);
    session = Optional.of(Peer.connect(broker.port(), false));
    String connect = mqtt.encode(List.of("10:CONNECT", "u8:0", "text:" + name), Key.ADMIN);
    mqtt.exchange(session.orElseThrow(), List.of(connect));
  }

  /** Publishes a message as another client would, unless the broker pushes back. */
  void publish(String payload) throws IOException {
    if (target == Target.LIST || target == Target.EMPTY_LIST) {
      broker.redis("RPUSH", topic, payload);
    } else {
      broker.send("POST", path + "/messages", payload);
    }
  }

  void set(String variable, String value) {
    variables.put(variable, value);
  }

  /** Splits a request into words, after replacing its variables. */
  List<String> words(String request) throws IOException {
    var text = new StringBuilder();
    Matcher variable = VARIABLE.matcher(request);
    while (variable.find()) {
      variable.appendReplacement(text, Matcher.quoteReplacement(variable(variable.group(1))));
    }
    return List.of(variable.appendTail(text).toString().split(" "));
  }

  /**
   * Returns a variable of the tables: {@code topic}; {@code other}, a topic that does not exist;
   * {@code name}, of the schedule, the key and the MQTT client, and that client's {@code
   * connection}; the {@code receipt} of the message in flight; the {@code id} of a message, that of
   * the {@code delayed} message and of the first stream {@code entry}; a {@code backup} and its
   * last {@code file}; the caller's {@code key}; a {@code payload} to publish; and {@code many}
   * missing keys, with as many {@code ends}.
   */
  private String variable(String variable) throws IOException {
    if (!variables.containsKey(variable)) {
      switch (variable) {
        case "backup", "file" -> {
          JsonNode backup = broker.require("POST", "/backups");
          variables.put("backup", backup.path("backup").asString());
          variables.put(
              "file",
              backup.path("files").values().stream().toList().getLast().path("file").asString());
        }
        case "connection" -> variables.put(variable, connection().path("id").asString());
        case "many" -> variables.put(variable, repeat(number -> topic + "-" + number));
        case "ends" -> variables.put(variable, repeat(_ -> "$"));
        default -> throw new IllegalArgumentException("there is no variable " + variable);
      }
    }
    return variables.getOrDefault(variable, "");
  }

  private static String repeat(IntFunction<String> word) {
    return IntStream.range(0, 999).mapToObj(word).collect(Collectors.joining(" "));
  }

  private JsonNode connection() throws IOException {
    return find("/connections?limit=1000", "connections", "client", name);
  }

  private JsonNode find(String list, String array, String member, String value) throws IOException {
    JsonNode all = broker.get(list).path(array);
    return all.valueStream()
        .filter(entry -> entry.path(member).asString().equals(value))
        .findFirst()
        .orElse(all.path(-1));
  }

  /** Returns the state at the first call, which must come before any row. */
  State initialState() throws IOException {
    if (initialState == null) {
      initialState = state();
    }
    return initialState;
  }

  /** Reads the state, again if a message arrived between two of the requests for it. */
  State state() throws IOException {
    while (true) {
      JsonNode described = broker.get(path);
      State state = state(described);
      if (described.path("partition").equals(broker.get(path).path("partition"))) {
        return state;
      }
    }
  }

  private State state(JsonNode described) throws IOException {
    Map<String, State.Group> groups = new TreeMap<>();
    for (JsonNode group : broker.get(path + "/subscriptions").path("subscriptions")) {
      groups.put(
          group.path("group").asString(""),
          new State.Group(
              group.path("lag").asLong(),
              group.path("in_flight").asLong(),
              group.path("paused").asBoolean(),
              members(group, "ack_deadline_ms", "max_retries", "retry_backoff_ms")));
    }
    String administration =
        members(described, "partitions", "retention", "when_full", "capacity", "default_ttl_ms");
    if (target == Target.TOPIC) {
      administration +=
          members(broker.get("/schedules/" + name), "cron", "paused", "status")
              + broker.get("/keys").findValuesAsString("name").stream()
                  .filter(key -> key.matches(name + "(-new)?"))
                  .count()
              + members(find("/sessions", "sessions", "client", name), "connected", "owner");
    }
    return new State(
        described.has("partition"),
        target.belongsToRedis() ? broker.redis("TYPE", topic) : "",
        described.path("timestamps").asString("").equals("broker"),
        messages(described),
        groups,
        administration);
  }

  private State.Messages messages(JsonNode described) throws IOException {
    long published = described.path("published").asLong(0);
    long moved = count("LLEN", topic + "-other");
    if (target != Target.TOPIC) {
      boolean stream = target == Target.STREAM || target == Target.DECLARED_STREAM;
      return new State.Messages(published, stream ? count("XLEN", topic) : 0, moved, 0, 0, "");
    }
    return new State.Messages(
        published,
        described.path("depth").asLong(0),
        moved,
        described.path("delayed").asInt(0),
        find("/dead-letters", "dead_letters", "topic", topic).path("count").asLong(0),
        broker.get("/retained?filter=" + topic).at("/retained/0/payload").asString(""));
  }

  private long count(String command, String key) throws IOException {
    String reply = broker.redis(command, key);
    return reply.startsWith(":") ? Long.parseLong(reply.substring(1)) : 0;
  }

  private static String members(JsonNode node, String... names) {
    return Stream.of(names).map(node::path).toList().toString();
  }

  /** Ends the backup, of which the broker allows only a few at a time. */
  void endBackup() throws IOException {
    String backup = variables.remove("backup");
    variables.remove("file");
    if (backup != null) {
      broker.send("DELETE", "/backups/" + backup);
    }
  }

  @Override
  public void close() throws IOException {
    endBackup();
    broker.send("DELETE", path);
    broker.send("DELETE", path + "-other");
    if (session.isPresent()) {
      session.get().close();
      for (String kind : List.of("/schedules/", "/keys/", "/sessions/")) {
        broker.send("DELETE", kind + name);
      }
      broker.send("DELETE", "/keys/" + name + "-new");
      broker.send("DELETE", "/retained/" + topic);
      broker.send("DELETE", "/topics/%24dlq%2F" + topic + "%2Fworkers");
    }
  }
}
