package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.TopicStats;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * What the console costs a browser and the broker, with many topics and many messages a second. No
 * test: {@code verification/benchmarks/console-figures.sh} runs it, and nothing fails for being
 * slow.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class ConsoleFigures {
  private static final Path FIGURES = Path.of("target/console-figures.txt");
  private static final int TOPICS = 10_000;
  private static final int GROUPS = 1_000;
  private static final int RATE = 100_000;

  private static final Duration LONG = Duration.ofMinutes(1);

  /** For so many seconds' messages the broker is measured with each stream in turn; how often. */
  private static final int SECONDS = Integer.getInteger("blipmq.figures.seconds", 8);

  private static final int ROUNDS = Integer.getInteger("blipmq.figures.rounds", 5);

  /** What screens follow, and what {@code blipmq top} does. */
  private static final List<String> STREAMS = List.of("", "limit=1", "sort=rate&limit=20");

  /** Keeps the longest time for which the page could not react to anybody. */
  private static final String WATCH =
      """
      var longest = 0;
      new PerformanceObserver(tasks => tasks.getEntries().forEach(task =>
          longest = Math.max(longest, task.duration))).observe({ type: 'longtask' });\
      """;

  /** Scrolls, as a person who looks for something does. */
  private static final String LOOK_AROUND =
      """
      new Promise(next => {
        const until = performance.now() + 10_000;
        const timer = setInterval(() => {
          document.querySelector('.tall .table')?.scrollBy(0, 300);
          if (performance.now() > until) {
            clearInterval(timer);
            next(String(Math.round(longest)));
          }
        }, 100);
      })\
      """;

  private final List<String> figures = new ArrayList<>();

  @TempDir private Path folder;

  @Test
  void measure() throws Exception {
    try (Daemon daemon = Daemon.in(Files.createDirectory(folder.resolve("broker"))).start();
        Daemon load = Daemon.in(Files.createDirectory(folder.resolve("load")));
        BlipMQ broker = daemon.client()) {
      fill(broker);
      String target = "blip://127.0.0.1:" + daemon.port();
      load.running("bench", "--target", target, "--rate", "" + RATE, "--duration", "1h").launch();
      try (Browser browser = Browser.open(folder)) {
        lookAtPages(browser, daemon.port(), busiest(broker));
      }
      measureBroker(daemon, broker);
      assertThat(load.process().isAlive()).as(load.errors()).isTrue();
    }
    Files.write(FIGURES, figures);
  }

  private static void fill(BlipMQ broker) {
    for (int i = 0; i < TOPICS; i++) {
      String topic = "building/%02d/sensor/%02d".formatted(i / 100, i % 100);
      broker.topics().create(topic, TopicOptions.defaults());
      if (i < GROUPS) {
        broker.subscribe(topic, SubscribeOptions.group("readings")).close();
      }
    }
  }

  /** The topic of the load, once it has begun. */
  private static String busiest(BlipMQ broker) {
    return Awaitility.await()
        .atMost(LONG)
        .until(
            () ->
                broker.topics().list().stream()
                    .map(TopicStats::name)
                    .filter(name -> name.startsWith("bench-"))
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  private void lookAtPages(Browser browser, int port, String busy)
      throws IOException, InterruptedException {
    browser.look(1280, 800, false);
    List<String> views = new ArrayList<>();
    for (int i = 0; i < ROUNDS; i++) {
      ConsoleWindow.open(browser, port);
      views.add(
          browser.run("see('Messages in').then(() => String(Math.round(performance.now())))"));
    }
    figures.add("first view, ms: " + String.join(", ", views));
    browser.run(WATCH);
    String tail = "topics/" + busy.replace("/", "%2F") + "?tab=live";
    for (String screen : List.of("topics", tail, "topics?order=In", "groups")) {
      browser.run("longest = 0; location.hash = '#/" + screen + "'");
      figures.add("longest task of %s, ms: %s".formatted(screen, browser.run(LOOK_AROUND)));
    }
  }

  /** The broker's processor time for each message, while one of the streams is read. */
  private void measureBroker(Daemon daemon, BlipMQ broker) {
    Map<String, List<Double>> all = new LinkedHashMap<>();
    for (int round = 0; round < ROUNDS; round++) {
      for (String stream : STREAMS) {
        HttpClient reader = HttpClient.newHttpClient();
        if (!stream.isEmpty()) {
          URI live = URI.create("http://127.0.0.1:" + daemon.port() + "/api/v1/live?" + stream);
          var ignored =
              reader.sendAsync(
                  HttpRequest.newBuilder(live).build(), HttpResponse.BodyHandlers.discarding());
        }
        all.computeIfAbsent(stream, _ -> new ArrayList<>()).add(eachMessage(daemon, broker));
        reader.shutdownNow();
      }
    }
    double alone = median(all.values().iterator().next());
    all.forEach((stream, each) ->
        figures.add(
            "broker, ns a message, %s: %.0f (%+.1f%%), from %.0f to %.0f"
                .formatted(
                    stream.isEmpty() ? "nobody looks" : stream,
                    median(each),
                    100 * (median(each) / alone - 1),
                    each.stream().min(Double::compare).orElseThrow(),
                    each.stream().max(Double::compare).orElseThrow())));
  }

  private static double eachMessage(Daemon daemon, BlipMQ broker) {
    long begun = broker.stats().published();
    Duration before = processor(daemon);
    long enough = begun + (long) SECONDS * RATE;
    Awaitility.await().atMost(LONG).until(() -> broker.stats().published() >= enough);
    Duration after = processor(daemon);
    return (double) after.minus(before).toNanos() / (broker.stats().published() - begun);
  }

  private static Duration processor(Daemon daemon) {
    return daemon.process().info().totalCpuDuration().orElseThrow();
  }

  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }
}
