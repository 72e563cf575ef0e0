package io.blipmq.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishBuilder;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.SubscribeOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Sends each kind of message from each client to each client, through one broker. Used by one test.
 *
 * <p>All clients take four steps together: retain a value, subscribe with the retained values,
 * publish the other samples, and send a request to each responder. A message on the topic {@code
 * step} starts the packages' next step. Each client reports a line for each message and answer.
 */
final class ClientTable implements AutoCloseable {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final Path SCRIPTS = Path.of("src/test/resources/io/blipmq/system");
  private static final String NONE = "-";
  private static final HexFormat HEX = HexFormat.of();

  /** The command line cannot reply. */
  private static final List<String> RESPONDERS =
      List.of("java", "mqtt", "python", "asyncio", "node");

  private static final Sample VALUE = new Sample("value", hex("né"), NONE, NONE);
  private static final List<Sample> NEWS =
      List.of(
          new Sample("text", hex("café \"☕\"\n😀"), "eu", "order"),
          new Sample("bytes", "ff000a", NONE, NONE),
          new Sample("json", hex("{\"name\":\"Zoë\"}"), NONE, NONE));

  private record Sample(String name, String hex, String key, String kind) {
    String topic(String sender) {
      return "table/" + sender + "/" + name;
    }

    byte[] payload() {
      return HEX.parseHex(hex);
    }
  }

  private final Path folder;
  private final String address;
  private final BlipMQ java;
  private final Mqtt5AsyncClient mqtt;
  private final List<Running> programs = new ArrayList<>();
  private final List<String> javaLines = new CopyOnWriteArrayList<>();
  private final List<String> mqttLines = new CopyOnWriteArrayList<>();
  private final List<String> commandAnswers = new CopyOnWriteArrayList<>();
  private final Map<String, Callable<List<String>>> reports = new LinkedHashMap<>();

  ClientTable(Daemon daemon, Path folder) {
    this.folder = folder;
    this.address = "127.0.0.1:" + daemon.port();
    this.java = daemon.client();
    this.mqtt =
        Mqtt5Client.builder().serverHost("127.0.0.1").serverPort(daemon.port()).buildAsync();
  }

  void check(Path clients, String python) throws IOException, InterruptedException {
    String path = "PYTHONPATH=" + clients.resolve("python/src");
    for (String name : List.of("python", "asyncio")) {
      startPackage(name, "env", path, python, "-uB", SCRIPTS + "/table_client.py");
    }
    startPackage("node", "node", SCRIPTS + "/table-client.mjs", clients + "/node/dist/index.js");
    mqtt.connect().join();
    respond();
    publish(VALUE);
    programs.forEach(program -> program.says("ready"));

    java.publish("step", "subscribe");
    subscribe();
    List<Sample> samples = new ArrayList<>(List.of(VALUE));
    expect(samples, List.of());

    java.publish("step", "publish");
    for (Sample sample : NEWS) {
      publish(sample);
    }
    samples.addAll(NEWS);
    expect(samples, List.of());

    java.publish("step", "request");
    request();
    expect(samples, RESPONDERS);
  }

  private void expect(List<Sample> samples, List<String> responders) {
    reports.forEach((client, report) -> {
      List<String> due = new ArrayList<>();
      for (String sender : reports.keySet()) {
        samples.forEach(it -> due.add(got(it.topic(sender), it.payload(), it.key(), it.kind())));
      }
      responders.forEach(responder -> due.add("answer " + responder + ": " + client));
      await()
          .atMost(LONG)
          .untilAsserted(
              () -> assertThat(report.call()).as(client).containsExactlyInAnyOrderElementsOf(due));
    });
  }

  private void startPackage(String name, String... command) throws IOException {
    String[] named = Running.join(command, name, address);
    Running program = Running.of(folder, Running.join(named, RESPONDERS.toArray(String[]::new)));
    programs.add(program);
    reports.put(name, () -> program.lines().stream().filter(it -> !it.equals("ready")).toList());
  }

  private void publish(Sample sample) throws IOException, InterruptedException {
    Message.Builder message = Message.builder(sample.payload());
    var packet = packet(sample.topic("mqtt"), sample.payload());
    Path file = Files.write(folder.resolve("payload"), sample.payload());
    String[] arguments = {"pubfile", sample.topic("cli"), file.toString()};
    if (sample.equals(VALUE)) {
      message.retained();
      packet = packet.retain(true);
      arguments = Running.join(arguments, "--retain");
    } else if (!sample.key().equals(NONE)) {
      message.key(sample.key()).header("Kind", sample.kind());
      var properties = Mqtt5UserProperties.builder().add("blip-key", sample.key());
      packet = packet.userProperties(properties.add("Kind", sample.kind()).build());
      arguments =
          Running.join(arguments, "--key=" + sample.key(), "--header=Kind=" + sample.kind());
    }
    java.topic(sample.topic("java")).publish(message.build());
    mqtt.publish(packet.build()).join();
    command(arguments).output();
  }

  private void subscribe() throws IOException {
    java.subscribe("table/#", SubscribeOptions.unnamed().withRetained())
        .onMessage(it -> {
          String kind = it.headers().get("Kind").orElse(NONE);
          javaLines.add(got(it.topic(), it.payload(), it.key().orElse(NONE), kind));
        });
    reports.put("java", () -> javaLines);
    onPacket(
        "table/#",
        it -> {
          String topic = it.getTopic().toString();
          mqttLines.add(
              got(topic, it.getPayloadAsBytes(), property(it, "blip-key"), property(it, "Kind")));
        });
    reports.put("mqtt", () -> mqttLines);
    Running sub = command("sub", "table/#", "--retained", "--format=json");
    programs.add(sub);
    reports.put(
        "cli",
        () -> {
          List<String> lines = new ArrayList<>(commandAnswers);
          sub.lines().stream()
              .filter(it -> it.startsWith("{"))
              .forEach(it -> lines.add(gotJson(it)));
          return lines;
        });
  }

  private void respond() {
    java.subscribe("ask/java")
        .onMessage(it -> java.reply(it, Message.of("java: " + it.text())).join());
    onPacket(
        "ask/mqtt",
        it -> {
          byte[] text = ("mqtt: " + new String(it.getPayloadAsBytes(), UTF_8)).getBytes(UTF_8);
          var reply = packet(it.getResponseTopic().orElseThrow().toString(), text);
          var _ =
              mqtt.publish(reply.correlationData(it.getCorrelationData().orElseThrow()).build());
        });
  }

  private void request() throws IOException, InterruptedException {
    byte[] correlation = {(byte) 0xfe, 0};
    onPacket(
        "answers",
        it -> {
          boolean matches =
              it.getCorrelationData().filter(ByteBuffer.wrap(correlation)::equals).isPresent();
          mqttLines.add(
              (matches ? "answer " : "stray ") + new String(it.getPayloadAsBytes(), UTF_8));
        });
    try (Requester requester = java.requester()) {
      for (String responder : RESPONDERS) {
        String topic = "ask/" + responder;
        javaLines.add("answer " + requester.request(topic, Message.of("java"), LONG).text());
        var request = packet(topic, "mqtt".getBytes(UTF_8)).responseTopic("answers");
        mqtt.publish(request.correlationData(correlation).build()).join();
        commandAnswers.add("answer " + command("request", topic, "cli").output().strip());
      }
    }
  }

  private Running command(String... arguments) throws IOException {
    String[] jvm = {
      "env",
      "BLIPMQ_ADDR=" + address,
      System.getProperty("java.home") + "/bin/java",
      "-XX:+UseSerialGC"
    };
    String[] flagged = Running.join(jvm, QuickStart.COMMAND.flags().toArray(String[]::new));
    String[] blipmq = Running.join(flagged, "-jar", Daemon.jar().toString());
    return Running.of(folder, Running.join(blipmq, arguments));
  }

  private void onPacket(String topic, Consumer<Mqtt5Publish> handler) {
    mqtt.subscribeWith().topicFilter(topic).callback(handler).send().join();
  }

  private static Mqtt5PublishBuilder.Complete packet(String topic, byte[] payload) {
    return Mqtt5Publish.builder().topic(topic).payload(payload).qos(MqttQos.AT_LEAST_ONCE);
  }

  private static String property(Mqtt5Publish packet, String name) {
    return packet.getUserProperties().asList().stream()
        .filter(it -> it.getName().toString().equals(name))
        .map(it -> it.getValue().toString())
        .findFirst()
        .orElse(NONE);
  }

  private static String gotJson(String line) {
    JsonNode json = JsonMapper.shared().readTree(line);
    String payload = json.path("payload").asString();
    boolean encoded = json.path("encoding").asString().equals("base64");
    return got(
        json.path("topic").asString(),
        encoded ? Base64.getDecoder().decode(payload) : payload.getBytes(UTF_8),
        json.path("key").asString(NONE),
        json.path("headers").path("Kind").asString(NONE));
  }

  private static String got(String topic, byte[] payload, String key, String kind) {
    return String.join(" ", "got", topic, HEX.formatHex(payload), key, kind);
  }

  private static String hex(String text) {
    return HEX.formatHex(text.getBytes(UTF_8));
  }

  @Override
  public void close() {
    programs.forEach(Running::close);
    java.close();
    mqtt.disconnect().join();
  }
}
