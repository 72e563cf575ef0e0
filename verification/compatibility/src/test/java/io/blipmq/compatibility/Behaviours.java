package io.blipmq.compatibility;

import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Job;
import io.blipmq.api.JobId;
import io.blipmq.api.JobQuery;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.Topic;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import java.io.DataInputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

// style: a list of independent programs, which grows with each release
/**
 * Small programs that rely on defaults, limits and timing, which no signature shows. Each has a
 * broker of its own and returns what it saw. A program that throws does not work with that release,
 * and is not recorded.
 */
final class Behaviours {
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final String WORKS = "works";
  private static final SubscribeOptions GROUP = SubscribeOptions.group("workers");

  private final Session session;
  private final BlipMQ client;
  private final Path folder;

  private Behaviours(Session session, BlipMQ client, Path folder) {
    this.session = session;
    this.client = client;
    this.folder = folder;
  }

  private interface Program {
    String run(Behaviours with) throws Exception;
  }

  /** Runs all programs at once, since they mostly wait. A failure begins with "fails". */
  static List<Facts> observe(Path folder) throws InterruptedException {
    Map<String, Callable<String>> programs = new TreeMap<>();
    programs.put("a full-size payload with a long header", on(folder, Behaviours::longHeader));
    programs.put("a JSON Lines file as one message", on(folder, Behaviours::jsonLinesFile));
    programs.put("arguments from a file", on(folder, Behaviours::argumentFile));
    programs.put("a shared subscriber that acknowledges late", on(folder, Behaviours::lateAcks));
    programs.put("a message for an absent QoS 0 subscriber", on(folder, Behaviours::absentSession));
    programs.put("the retries of an earlier consumer", on(folder, Behaviours::earlierRetries));
    programs.put("a client of 5f1c6c92 that just exits", on(folder, Behaviours::oldClientExits));
    programs.put("a webhook with the broker's longest backoff", () -> webhookBackoff(folder));
    programs.put(
        "a listener beyond the configured deadline",
        on(folder, Map.of("BLIPMQ_DELIVERY_ACK_DEADLINE_MS", "500"), Behaviours::slowListener));
    Map<String, String> shortHistory = Map.of("BLIPMQ_WAL_HISTORY_AGE_MS", "200");
    programs.put("an unused automatic topic", on(folder, shortHistory, Behaviours::unusedTopic));
    programs.put(
        "the first offset of a new topic", on(folder, shortHistory, Behaviours::newTopics));
    programs.put("the scripts of Logstash and KEDA", on(folder, Behaviours::knownScripts));
    programs.put("a value moved back to its list", on(folder, Behaviours::movedBack));
    programs.put(
        "a value moved back to its list, with redis.exact",
        on(folder, Map.of("BLIPMQ_REDIS_EXACT", "true"), Behaviours::movedBack));
    programs.put("the preset for jobs", on(folder, Behaviours::jobsPreset));
    programs.put("the states and the result of a job", on(folder, Behaviours::jobStates));
    programs.put("the outcomes of cancellations", on(folder, Behaviours::cancellations));
    programs.put("a postponed job without retries", on(folder, Behaviours::postponed));
    programs.put("a job that a filter passed over", on(folder, Behaviours::passedOver));
    programs.put("a job that is passed on with its headers", on(folder, Behaviours::passedOn));
    programs.put("the ids of equal delayed jobs", on(folder, Behaviours::equalDelayedJobs));
    programs.put("the ids that a worker computes", on(folder, Behaviours::workerIds));
    programs.put("the lifetime of a browser token", on(folder, Behaviours::tokenLifetime));
    programs.put("the default period and page of jobs", on(folder, Behaviours::jobDefaults));
    programs.put("the id of a job from a package", on(folder, Behaviours::shortId));
    programs.put("the searches for topics", on(folder, Behaviours::searches));
    programs.put(
        "a command behind more broadcasts than a session holds",
        on(folder, Map.of("BLIPMQ_MQTT_MAX_QUEUED_MESSAGES", "5"), Behaviours::trimmedSession));
    programs.put("the offsets of QoS 0 messages after a clean stop", () -> cleanStop(folder));
    programs.put("the offsets of a topic that no longer blocks", () -> noLongerBlocks(folder));
    SubscriberBehaviours.programs()
        .forEach((name, program) ->
            programs.put(
                name,
                on(folder, it -> program.run(new SubscriberBehaviours(it.session, it.client)))));
    List<Facts> outcomes = new ArrayList<>();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      var futures = threads.invokeAll(programs.values(), 2, TimeUnit.MINUTES).iterator();
      for (String name : programs.keySet()) {
        outcomes.add(new Facts(name, Set.of(outcome(futures.next()))));
      }
    }
    return outcomes;
  }

  static boolean failed(Facts outcome) {
    return outcome.lines().stream().anyMatch(line -> line.startsWith("fails"));
  }

  private static String outcome(Future<String> program) throws InterruptedException {
    try {
      return program.isCancelled() ? "fails: it does not end" : program.get();
    } catch (ExecutionException failed) {
      return "fails: " + failed.getCause();
    }
  }

  private static Callable<String> on(Path folder, Program program) {
    return on(folder, Map.of(), program);
  }

  private static Callable<String> on(Path parent, Map<String, String> settings, Program program) {
    return () -> {
      Path folder = Files.createTempDirectory(parent, "program");
      Map<String, String> all = new HashMap<>(settings);
      all.put("BLIPMQ_AUTH_ALLOWED_API_KEYS", "");
      try (var session = new Session(Broker.start(folder.resolve("journal"), all), folder);
          BlipMQ client = BlipMQ.connect("127.0.0.1:" + session.port())) {
        return program.run(new Behaviours(session, client, folder));
      }
    };
  }

  private String longHeader() throws Exception {
    String header = "'Blipmq-Header-Token: " + "t".repeat(1500) + "' ";
    return succeeds("POST /api/v1/topics/chunks/messages " + header + "x".repeat(1 << 20));
  }

  private String jsonLinesFile() throws Exception {
    return succeeds(
        "POST /api/v1/topics/exports/messages 'Content-Type: application/jsonl' {\"id\":1}\\n");
  }

  private String argumentFile() throws Exception {
    Path options = Files.writeString(folder.resolve("options"), "--key\ncustomer-7\n");
    return succeeds("blipmq pub orders hats @" + options);
  }

  private String knownScripts() throws Exception {
    return redisReplies(
        "RPUSH logs a b c",
        "EVALSHA f024d38f3b8ceec15a07369746e81089c1f100a0 1 logs",
        "EVALSHA b9af23c13eeefc2ae7a9375fe3d3645e2e9c9fc8 1 logs 1",
        "EVALSHA 249269d94f90c85be8630a56564ef51c1b3b851b 1 logs",
        "EVALSHA 3236c446d3b876265fe40ac665cb6dc17e6242b0 1 logs 1");
  }

  private String movedBack() throws Exception {
    return redisReplies(
        "RPUSH jobs a b c",
        "LMOVE jobs working LEFT RIGHT",
        "LMOVE working jobs LEFT RIGHT",
        "LRANGE jobs 0 -1");
  }

  private String redisReplies(String... commands) throws Exception {
    List<String> replies = new ArrayList<>();
    for (String command : commands) {
      replies.addAll(session.run("redis " + command).facts());
    }
    return String.join("; ", replies);
  }

  private String jobsPreset() {
    client.topic("mail").subscribe(GROUP).close();
    client.admin().alterGroup("mail", "workers", GroupSettings.jobs());
    return client.admin().groupSettings("mail", "workers").toString();
  }

  private String jobStates() throws Exception {
    try (Consumer worker = client.topic("mail").subscribe(GROUP)) {
      Job later = client.enqueue("mail", Message.builder("b").delay(Duration.ofDays(1)).build());
      Job job = client.enqueue("mail", Message.builder("a").keepResult().build());
      Delivery delivery = worker.receive();
      String before = later.status().state() + ", " + job.status().state();
      client.reply(delivery, Message.of("sent")).join();
      worker.ack(delivery);
      JobStatus end = job.await(PATIENCE);
      return before + ", " + end.state() + " with " + end.result().orElseThrow().text();
    }
  }

  private String cancellations() throws Exception {
    try (Consumer worker = client.topic("mail").subscribe(GROUP)) {
      Job later = client.enqueue("mail", Message.builder("b").delay(Duration.ofDays(1)).build());
      Job job = client.enqueue("mail", Message.of("a"));
      Delivery delivery = worker.receive();
      String outcomes = later.cancel() + ", " + job.cancel();
      worker.ack(delivery);
      JobStatus end = job.await(PATIENCE);
      return outcomes + ", " + job.cancel() + "; " + end.state() + ": " + end.detail();
    }
  }

  private String postponed() throws Exception {
    try (Consumer worker = client.topic("mail").subscribe(GROUP.withMaxRetries(0))) {
      client.enqueue("mail", Message.of("a"));
      worker.retryLater(worker.receive(), Duration.ofMillis(1)).join();
      return "returns as attempt " + worker.receive(PATIENCE).orElseThrow().attempt();
    }
  }

  private String passedOver() throws Exception {
    try (Consumer worker = client.topic("mail").subscribe(GROUP.withFilter("key == 'eu'"))) {
      Job job = client.enqueue("mail", Message.builder("a").key("us").build());
      client.enqueue("mail", Message.builder("b").key("eu").build());
      worker.settle(new Settlement.Accept(List.of(worker.receive()))).join();
      return "is " + job.await(PATIENCE).state();
    }
  }

  private String passedOn() throws Exception {
    try (Consumer first = client.topic("mail").subscribe(GROUP);
        Consumer second = client.topic("print").subscribe(GROUP)) {
      client.enqueue("mail", Message.builder("a").keepResult().build());
      client.topic("print").publish(first.receive().message());
      boolean kept = second.receive().headers().get("correlation-data").isPresent();
      return (kept ? "keeps" : "loses") + " its correlation data";
    }
  }

  private String equalDelayedJobs() throws InterruptedException {
    Message job = Message.builder("a").delay(Duration.ofDays(1)).createdMillis(1).build();
    return client.enqueue("mail", job).id().equals(client.enqueue("mail", job).id())
        ? "are equal"
        : "differ";
  }

  /** Workers compute ids without the broker, so the rule is part of every released client. */
  private String workerIds() {
    Message job = Message.builder("a").key("k").createdMillis(1_000_000).build();
    return Stream.of(
            job.toBuilder(),
            job.toBuilder().header(Message.DEDUP_ID, "own"),
            job.toBuilder().header(Message.DEDUP_ID, "blip-auto-1"),
            job.toBuilder().keepResult().header("correlation-data", "token"),
            job.toBuilder().delayMillis(1),
            job.toBuilder().delayMillis(1).header(Message.DEDUP_ID, "own"),
            job.toBuilder().delayMillis(1).header("blip-job-nonce", "n"),
            job.toBuilder().header("blip-job-id", "0-3-a").header("blip-only-for", "workers"))
        .map(each -> JobId.of(each.build(), 2, 17).text())
        .collect(Collectors.joining(", "));
  }

  private String shortId() throws Exception {
    try (Consumer worker = client.topic("mail").subscribe(GROUP)) {
      session.run("POST /api/v1/topics/mail/messages 'Blipmq-Dedup-Id: blip-auto-short-1' a");
      Delivery job = worker.receive();
      Message dated = job.message().toBuilder().createdMillis(1_000_000).build();
      return "is " + JobId.of(dated, job.partition(), job.offset()).text();
    }
  }

  private String tokenLifetime() throws Exception {
    long before = System.currentTimeMillis();
    Answer usual = session.run("POST /api/v1/tokens {\"topics\":[\"news\"]}");
    long expires = Long.parseLong(usual.values().get("expires_at").getFirst());
    succeeds("POST /api/v1/tokens {\"topics\":[\"news\"],\"ttl_ms\":\"7d\"}");
    return "is %d hour, and can be 7 days".formatted(Math.round((expires - before) / 3_600_000.0));
  }

  private String jobDefaults() throws Exception {
    session.run("PUT /api/v1/topics/mail/groups/workers {\"rate_limit\":10}");
    for (int count = 0; count < 60; count++) {
      client.enqueue("mail", Message.builder("a").delay(Duration.ofDays(1)).build());
    }
    return "are %s and %d"
        .formatted(
            client.admin().groupSettings("mail", "workers").ratePeriod(),
            client.admin().jobs("mail", "workers", JobQuery.all()).jobs().size());
  }

  private String succeeds(String step) throws Exception {
    Answer answer = session.run(step);
    require(
        answer.facts().stream().anyMatch(it -> it.matches("exit 0|status 200.*")), answer.text());
    return WORKS;
  }

  /** Like Telegraf, it acknowledges nothing before it has a batch. */
  private String lateAcks() throws Exception {
    BlockingQueue<String> received = new LinkedBlockingQueue<>();
    MqttClient worker = mqtt(received);
    try {
      worker.setManualAcks(true);
      worker.connect();
      worker.subscribe("$share/workers/rows", 1);
      for (int count = 0; count < 5; count++) {
        client.topic("rows").publish("row");
      }
      require(eventually(PATIENCE, () -> received.size() == 5), "it got only " + received);
      return WORKS;
    } finally {
      worker.disconnectForcibly(0, 1);
      worker.close(true);
    }
  }

  private String absentSession() throws Exception {
    BlockingQueue<String> received = new LinkedBlockingQueue<>();
    var lasting = new MqttConnectOptions();
    lasting.setCleanSession(false);
    try (MqttClient display = mqtt(received)) {
      display.connect(lasting);
      display.subscribe("news", 0);
      display.disconnect();
      awaitAbsence();
      client.topic("news").publish("the message from its absence");
      display.connect(lasting);
      client.topic("news").publish("the first message after its return");
      String first = received.take();
      display.disconnect();
      return "begins with " + first;
    }
  }

  private String trimmedSession() throws Exception {
    BlockingQueue<String> received = new LinkedBlockingQueue<>();
    var lasting = new MqttConnectOptions();
    lasting.setCleanSession(false);
    try (MqttClient lock = mqtt(received)) {
      lock.connect(lasting);
      lock.subscribe("home/+", 1);
      lock.disconnect();
      awaitAbsence();
      client.topic("home/all").publishBatch(Collections.nCopies(50, Message.of("news"))).join();
      client.publish("home/door", "open");
      client.topic("home/all").publishBatch(Collections.nCopies(50, Message.of("news"))).join();
      Callable<Boolean> trimmed =
          () -> client.topics().describe("home/all").subscriptions().getFirst().lag() <= 5;
      require(eventually(PATIENCE, trimmed), "the session keeps all broadcasts");
      lock.connect(lasting);
      boolean arrives = eventually(PATIENCE, () -> received.contains("open"));
      lock.disconnect();
      return arrives ? "arrives" : "is dropped";
    }
  }

  private void awaitAbsence() throws Exception {
    Callable<Boolean> absent =
        () -> session.run("GET /api/v1/sessions").text().contains("\"connected\":false");
    require(eventually(PATIENCE, absent), "the session stays connected");
  }

  private String searches() throws Exception {
    for (String topic : List.of("Hall/lamp", "hall/door", "yard/Lamp")) {
      client.publish(topic, Message.builder("on").retained().build());
    }
    List<String> found = new ArrayList<>();
    for (String search : List.of("LAMP", "hall/%2B")) {
      List<String> topics =
          session.run("GET /api/v1/topics?search=" + search).values().get("topic");
      List<String> values =
          session.run("GET /api/v1/retained?search=" + search).values().get("topic");
      found.add("%s finds %s, and retained %s".formatted(search, topics, values));
    }
    return String.join("; ", found);
  }

  private static String cleanStop(Path parent) throws Exception {
    var options = EmbeddedOptions.journaled(Files.createTempDirectory(parent, "program"));
    List<Long> offsets = new ArrayList<>();
    for (int run = 0; run < 3; run++) {
      try (BlipMQ embedded = BlipMQ.open(options);
          Consumer reader = embedded.subscribe("readings")) {
        embedded.publish("readings", Message.builder("21").qos(QoS.AT_MOST_ONCE).build());
        offsets.add(reader.receive(PATIENCE).orElseThrow().offset());
      }
    }
    return "are " + offsets;
  }

  private static String noLongerBlocks(Path parent) throws Exception {
    var options = EmbeddedOptions.journaled(Files.createTempDirectory(parent, "program"));
    var blocking = TopicOptions.defaults().withRetention(Retention.ofMessages(9), WhenFull.BLOCK);
    try (BlipMQ embedded = BlipMQ.open(options)) {
      embedded.topics().create("readings", blocking);
      embedded.subscribe("readings").close();
      embedded.topics().alter("readings", TopicOptions.defaults());
      embedded.publish("readings", Message.builder("21").qos(QoS.AT_MOST_ONCE).build());
    }
    try (BlipMQ embedded = BlipMQ.open(options)) {
      long next = embedded.topics().describe("readings").partitions().getFirst().nextOffset();
      return "continue at " + next + " after a clean stop";
    }
  }

  private MqttClient mqtt(BlockingQueue<String> received) throws MqttException {
    var mqtt = new MqttClient("tcp://127.0.0.1:" + session.port(), "one", new MemoryPersistence());
    mqtt.setCallback(
        new MqttCallback() {
          @Override
          public void messageArrived(String topic, MqttMessage message) {
            received.add(new String(message.getPayload(), StandardCharsets.UTF_8));
          }

          @Override
          public void connectionLost(Throwable cause) {}

          @Override
          public void deliveryComplete(IMqttDeliveryToken token) {}
        });
    return mqtt;
  }

  private String earlierRetries() throws Exception {
    Topic jobs = client.topic("jobs");
    jobs.subscribe(GROUP.withMaxRetries(0)).close();
    try (Consumer later = jobs.subscribe(GROUP)) {
      jobs.publish("job");
      later.settle(Settlement.Retry.withBackoff(List.of(later.receive()))).join();
      return deadLetters() == 0 ? "end with that consumer" : "stay with the group";
    }
  }

  private long deadLetters() {
    return client.topics().describe("jobs").subscriptions().getFirst().deadLettered();
  }

  private String slowListener() throws Exception {
    BlockingQueue<Delivery> started = new LinkedBlockingQueue<>();
    var finished = new CountDownLatch(1);
    client.topic("jobs").publish("job");
    try (ExecutorService threads = Executors.newCachedThreadPool();
        Consumer consumer = client.subscribe("jobs", GROUP);
        var _ =
            consumer.listen(
                threads,
                job -> {
                  started.add(job);
                  finished.await();
                })) {
      started.take();
      try (var _ = client.subscribe("jobs", GROUP)) {
        Callable<Boolean> expired =
            () -> client.topics().describe("jobs").subscriptions().getFirst().redelivered() > 0;
        return eventually(Duration.ofSeconds(3), expired) ? "loses its message" : "keeps it";
      } finally {
        finished.countDown();
      }
    }
  }

  /** Sends HELLO and SUBSCRIBE as that client does, and closes the socket after a delivery. */
  private String oldClientExits() throws Exception {
    String hello = "0000000b 01 0000000000000001 0002";
    String subscribe =
        "0000003f 24 0000000000000002 00046a6f6273 0007776f726b657273 01 01 0000000000000000"
            + " 00000000 00 00000000 000000ff 00000001 00000001 00000000 0000 0000";
    client.topic("jobs").publish("job");
    for (int exits = 0; exits < 6; exits++) {
      try (var socket = new Socket(InetAddress.getLoopbackAddress(), session.port())) {
        socket.setSoTimeout((int) PATIENCE.toMillis());
        socket
            .getOutputStream()
            .write(HexFormat.of().parseHex((hello + subscribe).replace(" ", "")));
        var in = new DataInputStream(socket.getInputStream());
        int type = 0;
        while (type != 0x27) {
          type = in.readNBytes(in.readInt())[0];
        }
      }
    }
    return WORKS;
  }

  private static String webhookBackoff(Path folder) throws Exception {
    var attempts = new CountDownLatch(15);
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          attempts.countDown();
          exchange.sendResponseHeaders(500, -1);
          exchange.close();
        });
    server.start();
    String webhook =
        "name=crm;topic=orders;from=earliest;retry_backoff_ms=20;allow_private=true;"
            + "secret=whsec_%s;url=http://127.0.0.1:%d/"
                .formatted("A".repeat(32), server.getAddress().getPort());
    Program program =
        with -> {
          with.client.topic("orders").publish("hats");
          require(attempts.await(PATIENCE.toSeconds(), TimeUnit.SECONDS), "the backoff grows");
          return WORKS;
        };
    try {
      var settings =
          Map.of(
              "BLIPMQ_CONNECTORS_WEBHOOKS", webhook, "BLIPMQ_DELIVERY_RETRY_BACKOFF_MAX_MS", "100");
      return on(folder, settings, program).call();
    } finally {
      server.stop(0);
    }
  }

  private String unusedTopic() throws Exception {
    return abandonTopics(1) ? "is removed" : "stays";
  }

  private String newTopics() throws Exception {
    abandonTopics(2000);
    for (int number = 0; number < 20; number++) {
      client.topics().create("new-" + number, TopicOptions.defaults());
      long offset = client.topic("new-" + number).publish("first").offset();
      require(offset == 0, "the first offset is " + offset);
    }
    return "is 0";
  }

  /** Publishes once to each of that many topics, and returns whether they are then removed. */
  private boolean abandonTopics(int count) throws Exception {
    List<CompletableFuture<?>> confirmed = new ArrayList<>();
    for (int number = 0; number < count; number++) {
      Message reply = Message.builder("x").qos(QoS.AT_MOST_ONCE).build();
      confirmed.add(client.topic("replies/" + number * 7919).publishAsync(reply));
    }
    confirmed.forEach(CompletableFuture::join);
    return eventually(
        PATIENCE,
        () -> !session.run("GET /api/v1/topics?prefix=r&limit=1").text().contains("replies"));
  }

  private static boolean eventually(Duration limit, Callable<Boolean> condition) throws Exception {
    long start = System.nanoTime();
    while (!condition.call()) {
      if (System.nanoTime() - start > limit.toNanos()) {
        return false;
      }
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
    return true;
  }

  private static void require(boolean condition, String failure) {
    if (!condition) {
      throw new IllegalStateException(failure);
    }
  }
}
