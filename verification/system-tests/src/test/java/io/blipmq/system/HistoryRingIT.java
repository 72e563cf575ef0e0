package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.server.BlipServer;
import io.blipmq.server.config.ServerConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Every reader of history, during a flood over so many topics that the daemon keeps their messages
 * in its ring. Each payload names its topic and offset.
 *
 * <p>The flood runs in phases. During each one, late readers fetch the messages of the phase before
 * it, which the history must still have. The ring is small, so it wraps under them, and under a
 * stalled subscriber of the set {@code HELD}.
 */
final class HistoryRingIT {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int PUBLISHERS = 2;
  private static final int TOPICS = 160;
  private static final int PHASES = 6;
  private static final int PHASE_MESSAGES = 40;
  private static final int EACH = PHASES * PHASE_MESSAGES;

  /** Topic number n is in set n % SETS. Every fourth set has QoS 1. */
  private static final int SETS = 16;

  private static final int HELD = 1;
  private static final int BRIDGED = 4;
  private static final int RETRIED = 8;

  private enum Reading {
    PLAIN,

    /** Fails the first attempt of some messages. */
    RETRYING,

    /** Reads behind a bridge, which gives new offsets and keeps only the order of each key. */
    BRIDGED
  }

  @TempDir Path folder;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpClient http = HttpClient.newHttpClient();
  private final List<BlipMQ> clients = new ArrayList<>();
  private final List<Future<?>> readers = new ArrayList<>();

  private int port;

  @AfterEach
  void close() {
    threads.shutdownNow();
    http.shutdownNow();
    clients.forEach(BlipMQ::close);
  }

  @Test
  void everyReaderGetsTheMessagesOfItsTopicAndOffset() throws Exception {
    var listening = BrokerSettings.defaults().withListen("127.0.0.1:0");
    try (BlipMQ far = BlipMQ.open(EmbeddedOptions.inMemory(), listening)) {
      follow(far.subscribe("p/#"), TOPICS / SETS, Reading.BRIDGED);
      try (BlipServer server = start(far)) {
        floodAndRead(broker(server));
        clients.forEach(BlipMQ::close);
        assertThat(broker(server).historyRing().recycledPages()).isGreaterThan(100);
      }
      try (BlipServer server = start(far)) {
        assertThat(broker(server).logStats().sinceCheckpointBytes())
            .as("the journal after the last checkpoint")
            .isLessThan(broker(server).logStats().storedBytes() / 2);
        var replay = SubscribeOptions.unnamed().from(StartPosition.earliest());
        readAll(connect().subscribe(pattern(0), replay), TOPICS / SETS, Reading.PLAIN);
        clients.forEach(BlipMQ::close);
      }
    }
  }

  private void floodAndRead(Broker broker) throws Exception {
    broker.historyRing().limit(2 << 20);
    follow(connect().subscribe("p/#"), TOPICS, Reading.PLAIN);
    follow(connect().subscribe(topic(2)), 1, Reading.PLAIN);
    Consumer stalled =
        connect().subscribe(pattern(HELD), SubscribeOptions.unnamed().withPrefetch(1));
    List<BlipMQ> publishers = IntStream.range(0, PUBLISHERS).mapToObj(_ -> connect()).toList();
    BlipMQ late = connect();
    for (int phase = 0; phase < PHASES; phase++) {
      int from = phase * PHASE_MESSAGES;
      List<Future<?>> floods = new ArrayList<>();
      for (int i = 0; i < PUBLISHERS; i++) {
        int publisher = i;
        floods.add(threads.submit(() -> flood(publishers.get(publisher), publisher, from)));
      }
      if (phase == 2) {
        var group = SubscribeOptions.group("late").from(StartPosition.earliest());
        group = group.withRetryBackoff(Duration.ofMillis(1));
        follow(connect().subscribe(pattern(RETRIED), group), TOPICS / SETS, Reading.RETRYING);
      }
      if (phase > 0) {
        for (int set : List.of(0, HELD, 3)) {
          readLate(late, topic(phase * SETS + set), from - PHASE_MESSAGES);
        }
      }
      for (Future<?> flood : floods) {
        flood.get();
      }
    }
    readAll(stalled, TOPICS / SETS, Reading.PLAIN);
    for (Future<?> reader : readers) {
      reader.get();
    }
  }

  private BlipServer start(BlipMQ far) throws Exception {
    String bridge =
        "name=b;out=%s;url=blip://127.0.0.1:%d"
            .formatted(pattern(BRIDGED), far.port().orElseThrow());
    Map<String, String> options =
        Map.of(
            "server.port",
            "0",
            "delivery.fanout_shards",
            "4",
            "metrics.enabled",
            "false",
            "wal.path",
            folder.toString(),
            "wal.fsync_policy",
            "none",
            "queues.memory_limit_bytes",
            Integer.toString(128 << 20),
            "queues.history_bytes",
            Integer.toString(64 << 20),
            "queues.topic_capacity",
            Integer.toString(2 * PHASE_MESSAGES),
            "connectors.bridges",
            bridge);
    BlipServer server = BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
    port = server.port();
    return server;
  }

  private BlipMQ connect() {
    clients.add(BlipMQ.connect("127.0.0.1:" + port));
    return clients.getLast();
  }

  private static String topic(int number) {
    return "p/" + number % SETS + "/" + number;
  }

  private static String pattern(int set) {
    return "p/" + set + "/#";
  }

  /** A few payloads are too large for the ring, so that chunks hold both kinds of message. */
  private static Message.Builder message(String topic, long offset) {
    String name = topic + "@" + offset + " ";
    int hash = Math.floorMod((name.hashCode() * 0x9E3779B9) >> 8, 1_000);
    var message = Message.builder(name.repeat(1 + (hash > 980 ? 9_000 : hash) / name.length()));
    return switch (hash % 8) {
      case 0 -> message.key(name);
      case 1 -> message.header("name", name);
      case 2 -> message.ttlMillis(Duration.ofHours(1).toMillis());
      default -> message;
    };
  }

  /** Each publisher has enough topics of its own to make every one of them one of many. */
  private static void flood(BlipMQ client, int publisher, int from) {
    for (int offset = from; offset < from + PHASE_MESSAGES; offset++) {
      List<CompletableFuture<?>> answers = new ArrayList<>();
      for (int n = publisher; n < TOPICS; n += PUBLISHERS) {
        QoS qos = n % 4 == 0 ? QoS.AT_LEAST_ONCE : QoS.AT_MOST_ONCE;
        Message message = message(topic(n), offset).qos(qos).build();
        answers.add(client.topic(topic(n)).publishAsync(message));
      }
      answers.forEach(CompletableFuture::join);
    }
    // A QoS 0 publish may complete before the broker has it; this answer follows all of them.
    client.topic("done").publishAsync(Message.of("")).join();
  }

  private void follow(Consumer consumer, int topics, Reading reading) {
    readers.add(
        threads.submit(() -> {
          readAll(consumer, topics, reading);
          return null;
        }));
  }

  /** Reads every message of some topics. */
  private static void readAll(Consumer consumer, int topics, Reading reading) throws Exception {
    Map<String, BitSet> seen = new HashMap<>();
    for (int left = topics * EACH; left > 0; ) {
      List<Delivery> batch = consumer.receiveBatch(1_000, PATIENCE);
      assertThat(batch).as("the last %d messages for %s", left, consumer.options()).isNotEmpty();
      for (Delivery delivery : batch) {
        int offset = reading == Reading.BRIDGED ? namedOffset(delivery) : (int) delivery.offset();
        check(delivery, offset);
        BitSet offsets = seen.computeIfAbsent(delivery.topic(), _ -> new BitSet());
        if (reading == Reading.RETRYING && delivery.attempt() == 1 && offset % 7 == 0) {
          consumer.nack(delivery);
        } else {
          consumer.ack(delivery);
          left -= offsets.get(offset) ? 0 : 1;
          offsets.set(offset);
        }
      }
    }
  }

  private static int namedOffset(Delivery delivery) {
    return Integer.parseInt(delivery.text().split("[@ ]", 3)[1]);
  }

  private static void check(Delivery delivery, long offset) {
    assertThat(describe(delivery.message()))
        .isEqualTo(describe(message(delivery.topic(), offset).build()));
  }

  private static String describe(Message message) {
    String name = message.headers().getOrNull("name");
    return message.key() + " " + name + " " + (message.ttlMillis() > 0) + " " + message.text();
  }

  /** Reads one phase of a topic by a replay, XRANGE, the HTTP API and the console's route. */
  private void readLate(BlipMQ client, String topic, int from) throws Exception {
    List<String> expected =
        LongStream.range(from, from + PHASE_MESSAGES)
            .mapToObj(offset -> offset + " " + message(topic, offset).build().text())
            .toList();
    var options = SubscribeOptions.unnamed().from(new StartPosition.Offset(from));
    try (Consumer replay = client.subscribe(topic, options)) {
      for (long offset = from; offset < from + PHASE_MESSAGES; offset++) {
        Delivery delivery = replay.receive(PATIENCE).orElseThrow();
        assertThat(delivery.offset()).isEqualTo(offset);
        check(delivery, offset);
      }
    }
    try (var redis = new ValkeySocket(port)) {
      var range = redis.call("XRANGE", topic, "1-" + from, "1-" + (from + PHASE_MESSAGES - 1));
      assertThat(range.items())
          .as("XRANGE")
          .map(entry -> entry.get(0).text().substring(2) + " " + payload(entry.get(1)))
          .isEqualTo(expected);
    }
    List<String> polled = new ArrayList<>();
    while (polled.size() < PHASE_MESSAGES) {
      int left = PHASE_MESSAGES - polled.size();
      polled.addAll(get(topic, "wait=30s&from=offset:" + (from + polled.size()), left));
    }
    assertThat(polled).as("HTTP").isEqualTo(expected);
    assertThat(get(topic, "before=offset:" + (from + PHASE_MESSAGES), PHASE_MESSAGES))
        .as("the console's page")
        .isEqualTo(expected);
  }

  private static String payload(ValkeySocket.Value fields) {
    List<String> words = fields.items().stream().map(ValkeySocket.Value::text).toList();
    return words.get(words.indexOf("payload") + 1);
  }

  private List<String> get(String topic, String query, int max) throws Exception {
    String address =
        "http://127.0.0.1:%d/api/v1/topics/%s/messages?%s&max=%d"
            .formatted(port, topic.replace("/", "%2F"), query, max);
    var request = HttpRequest.newBuilder(URI.create(address)).build();
    String body = http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    List<String> found = new ArrayList<>();
    for (JsonNode one : JsonMapper.shared().readTree(body).path("messages")) {
      found.add(one.get("offset") + " " + one.get("payload").asString());
    }
    assertThat(found).as(body).isNotEmpty();
    return found;
  }

  private static Broker broker(BlipServer server) throws ReflectiveOperationException {
    Object running = field(BlipServer.class, server, "serving");
    return (Broker) field(running.getClass(), running, "broker");
  }

  private static Object field(Class<?> type, Object owner, String name)
      throws ReflectiveOperationException {
    var field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
