package io.blipmq.system;

import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/**
 * Gives each subclass a browser and a broker of its own, whose topic {@code traffic} gets messages
 * during every test.
 */
abstract class ConsoleWithTraffic {
  static final Duration LONG = Duration.ofSeconds(60);

  @TempDir private static Path folder;

  static Browser browser;
  static Daemon daemon;
  static BlipMQ broker;
  private static Traffic traffic;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    browser = Browser.shared();
    daemon = Daemon.in(folder).start();
    broker = daemon.client();
    traffic = Traffic.on(broker, "traffic");
    browser.watch();
    browser.look(1280, 800, false);
  }

  @AfterEach
  void theTrafficStillRuns() {
    traffic.awaitMore(0);
  }

  @AfterAll
  static void stop() {
    browser.close();
    traffic.close();
    broker.close();
    daemon.close();
  }

  static void publish(String topic, int count, String text) {
    broker.topic(topic).publishBatch(Collections.nCopies(count, Message.of(text))).join();
  }

  /** Makes dead letters of the group {@code workers}. */
  static void fail(String topic, int count, String text) throws InterruptedException {
    long before = letters(topic);
    try (Consumer workers = broker.subscribe(topic, "workers")) {
      publish(topic, count, text);
      for (int i = 0; i < count; i++) {
        workers.reject(workers.receive(LONG).orElseThrow(), "broken");
      }
      await().atMost(LONG).until(() -> letters(topic) == before + count);
    }
  }

  static long letters(String topic) {
    return broker.admin().deadLetters("", 100).stream()
        .filter(one -> one.topic().equals(topic))
        .mapToLong(one -> one.count())
        .sum();
  }
}
