package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker with a small heap is filled through every protocol until it refuses. It must be able to
 * start again with the same heap, and to give back all that it has confirmed.
 */
@Timeout(300)
@Tag("slow")
class FullBrokerSystemTest {
  private static final String LONG = "x".repeat(950);
  private static final Pattern FLAG = Pattern.compile("-(XX:|-)[^ \"]+");

  @TempDir Path folder;
  private final Set<String> confirmed = new HashSet<>();

  /** Makes one more; false if it is refused. */
  @FunctionalInterface
  private interface Filling {
    boolean more(int number) throws Exception;
  }

  @Test
  void startsAgainWithAllThatItTookAndGivesBackWhatItConfirmed() throws Exception {
    try (Daemon daemon = withHeap(64).start()) {
      try (BlipMQ client = daemon.client()) {
        client.subscribe("work", SubscribeOptions.group("g")).close();
        try (MqttSocket sleeper = new MqttSocket(daemon.socket())) {
          assertThat(sleeper.connect("sleeper")).isTrue();
          assertThat(sleeper.subscribe(List.of("work"))).isTrue();
        }
        publishToWork(daemon, client);
        fill(daemon, client);
      }
      daemon.kill();
      for (int start = 0; start < 2; start++) {
        daemon.start();
        try (MqttSocket sleeper = new MqttSocket(daemon.socket())) {
          assertThat(sleeper.connect("sleeper")).isTrue();
        }
        assertThat(daemon.stop()).isZero();
      }
      daemon.start();
      try (BlipMQ client = daemon.client()) {
        drain(client);
      }
    }
  }

  /** Flags as the launcher sets them. */
  private Daemon withHeap(int mebibytes) throws IOException {
    Daemon daemon = Daemon.in(folder).withJvmFlag("-Xmx" + mebibytes + "m");
    Pattern applies =
        Pattern.compile(mebibytes < 256 ? "(daemon|g1)_flags=" : "(daemon|g1|young)_flags=");
    Files.readAllLines(Path.of("../../distribution/launcher/launcher.sh")).stream()
        .filter(applies.asPredicate())
        .flatMap(line -> FLAG.matcher(line).results())
        .forEach(flag -> daemon.withJvmFlag(flag.group()));
    return daemon;
  }

  @Test
  void theLargestMessagesTakeNoMoreThanTheBrokerCounts() throws Exception {
    try (Daemon daemon = withHeap(96).start();
        BlipMQ client = daemon.client()) {
      byte[] largest = new byte[1 << 20];
      for (int i = 0; i < 100; i++) {
        client.topic("t" + i).publish(Message.of(largest));
      }
      assertThat(client.stats().published()).isEqualTo(100);
    }
  }

  @Test
  void manyMayLookThroughATopicAtOnce() throws Exception {
    try (Daemon daemon = withHeap(256).start();
        BlipMQ client = daemon.client();
        HttpClient http = HttpClient.newHttpClient()) {
      for (int i = 0; i < 60; i++) {
        client.topic("t").publish(Message.of("x".repeat(900_000)));
      }
      URI newest =
          URI.create("http://127.0.0.1:" + daemon.port() + "/api/v1/topics/t/messages?before=");
      List<CompletableFuture<Integer>> answers =
          Stream.generate(() ->
                  http.sendAsync(
                          HttpRequest.newBuilder(newest).build(),
                          HttpResponse.BodyHandlers.discarding())
                      .thenApply(HttpResponse::statusCode))
              .limit(100)
              .toList();
      assertThat(answers).allSatisfy(answer -> assertThat(answer.join()).isEqualTo(200));
    }
  }

  private void publishToWork(Daemon daemon, BlipMQ client) throws Exception {
    try (MqttSocket mqtt = new MqttSocket(daemon.socket());
        HttpClient http = HttpClient.newHttpClient()) {
      assertThat(mqtt.connect("writer")).isTrue();
      for (int i = 0; i < 100; i++) {
        client.topic("work").publish("native " + i + LONG);
        mqtt.publish("work", "mqtt " + i + LONG);
        assertThat(
                http(http, daemon, "POST", "/topics/work/messages", "http " + i + LONG)
                    .statusCode())
            .isEqualTo(200);
        confirmed.addAll(List.of("native " + i + LONG, "mqtt " + i + LONG, "http " + i + LONG));
      }
    }
  }

  private static HttpResponse<String> http(
      HttpClient http, Daemon daemon, String method, String path, String body) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + daemon.port() + "/api/v1" + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private void fill(Daemon daemon, BlipMQ client) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient();
        Socket lines = daemon.socket()) {
      var answers =
          new BufferedReader(new InputStreamReader(lines.getInputStream(), StandardCharsets.UTF_8));
      List<Filling> fillings =
          List.of(
              i -> taken(() -> client.topic("native" + i + LONG).publish("m")),
              i ->
                  taken(() -> {
                    var options =
                        SubscribeOptions.group("g" + i).withFilter("key == '" + LONG + "'");
                    client.subscribe("work", options).close();
                    return i;
                  }),
              i -> {
                String path = "/topics/work/groups/" + LONG.substring(0, 240) + i;
                return http(http, daemon, "PUT", path, "").statusCode() == 204;
              },
              i -> mqttSession(daemon, i),
              i -> {
                String send =
                    "{\"command\":\"send\",\"delivery\":\"all\",\"msg\":\"m\",\"topic\":\"";
                byte[] line =
                    (send + "lines" + i + LONG + "\"}\n").getBytes(StandardCharsets.UTF_8);
                lines.getOutputStream().write(line);
                return answers.readLine().contains("true");
              });
      Set<Filling> refused = new HashSet<>();
      for (int i = 0; refused.size() < fillings.size(); i++) {
        for (Filling filling : fillings) {
          if (!refused.contains(filling) && !filling.more(i)) {
            refused.add(filling);
          }
        }
      }
      // A delayed message keeps only its position in memory, so it takes many to fill it.
      while (taken(() -> delayMany(client))) {
        // The large messages below take the rest.
      }
      Message later = Message.builder(LONG.repeat(10)).delay(Duration.ofDays(1)).build();
      while (taken(() -> client.topic("work").publish(later))) {
        // until memory is full of messages as well
      }
    }
  }

  private static List<?> delayMany(BlipMQ client) {
    Message small = Message.builder("m").delay(Duration.ofDays(1)).build();
    var work = client.topic("work");
    var pending = Stream.generate(() -> work.publishAsync(small)).limit(500).toList();
    return pending.stream().map(CompletableFuture::join).toList();
  }

  private static boolean taken(Callable<?> request) throws Exception {
    try {
      request.call();
      return true;
    } catch (BlipException.QueueFull e) {
      return false;
    } catch (CompletionException e) {
      assertThat(e).hasCauseInstanceOf(BlipException.QueueFull.class);
      return false;
    }
  }

  private static boolean mqttSession(Daemon daemon, int number) throws IOException {
    try (MqttSocket client = new MqttSocket(daemon.socket())) {
      return client.connect("client" + number)
          && client.subscribe(
              IntStream.range(0, 10).mapToObj(i -> i + LONG + "/" + number + "/#").toList());
    }
  }

  private void drain(BlipMQ client) throws InterruptedException {
    Set<String> got = new HashSet<>();
    Consumer consumer = client.subscribe("work", SubscribeOptions.group("g"));
    while (!got.containsAll(confirmed)) {
      Delivery delivery =
          consumer
              .receive(Duration.ofSeconds(60))
              .orElseThrow(() -> new AssertionError(got.size() + " of " + confirmed.size()));
      got.add(delivery.text());
      consumer.ack(delivery);
    }
  }
}
