package io.blipmq.system;

import static io.blipmq.system.LinkedBroker.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BrokerSettings;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An edge with the file of docs/edges.md. Only its addresses and its memory limit differ. */
@Tag("slow")
@Timeout(300)
final class EdgeGuideSystemTest {
  private static final String PASTED = "0123456789abcdef".repeat(2);
  private static final int MEMORY_BYTES = 8 << 20;
  private static final String NEWS = "users/all/news";
  private static final String END = "users/all/end";

  @TempDir Path folder;
  private LinkedBroker source;
  private Daemon edge;

  private static String fromGuide(String regex) throws IOException {
    String guide = Files.readString(Path.of("../../docs/edges.md"));
    return Pattern.compile(regex).matcher(guide).results().findFirst().orElseThrow().group(1);
  }

  @BeforeEach
  void start() throws IOException {
    source =
        new LinkedBroker(
            EmbeddedOptions.journaled(folder.resolve("source")), BrokerSettings.defaults());
    String file =
        fromGuide("```toml\n([^`]*mirror = true[^`]*)```")
            .replace("0.0.0.0", "127.0.0.1")
            .replace("PASTE-", PASTED)
            .replaceAll("blip://[^\"]*", "blip://" + source.address());
    Files.writeString(folder.resolve("edge.toml"), file);
    startEdge();
  }

  private void startEdge() {
    edge =
        Daemon.in(folder)
            .with("BLIPMQ_CONFIG", "edge.toml")
            .with("BLIPMQ_QUEUES_MEMORY_LIMIT_BYTES", Integer.toString(MEMORY_BYTES))
            .start();
    await().ignoreExceptions().untilAsserted(() -> page("/readyz"));
  }

  @AfterEach
  void close() throws IOException {
    edge.close();
    source.close();
  }

  private String page(String path) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + edge.httpPort() + path);
    try (InputStream in = uri.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private MqttWire connect(String id, boolean resumes) throws IOException {
    MqttWire device = new MqttWire(edge.port(), false).withKey(PASTED + "THE-KEY-OF-YOUR-SERVER");
    assertThat(device.connect(id, false, true, null).await(MqttWire.CONNACK).array())
        .containsExactly(resumes ? 1 : 0, 0);
    return device;
  }

  private MqttWire newSession(String id, String filter) throws IOException {
    MqttWire device = connect(id, false).subscribe(END, 1).subscribe(filter, 1);
    for (int filters = 0; filters < 2; filters++) {
      assertThat(device.await(MqttWire.SUBACK).get(2)).isOne();
    }
    return device;
  }

  /** Publishes padded numbers from 0 at QoS 1, and then the end mark. */
  private void publish(int count, int padding, IntFunction<String> topic)
      throws InterruptedException {
    IntStream.range(0, count)
        .mapToObj(n ->
            source.broker.topic(topic.apply(n)).publishAsync(Message.of(n + " ".repeat(padding))))
        .toList()
        .forEach(confirmation -> assertThat(confirmation).succeedsWithin(LinkedBroker.LONG));
    source.publish(END, Message.builder(Integer.toString(count)));
  }

  private static void expect(MqttWire device, int count) throws IOException {
    List<Integer> numbers =
        device.through(END).stream().map(one -> Integer.valueOf(one.payload().strip())).toList();
    assertThat(numbers.size()).as("messages, with the end mark").isEqualTo(count + 1);
    assertThat(numbers).isEqualTo(IntStream.rangeClosed(0, count).boxed().toList());
  }

  @Test
  void promptSlowAndAbsentSessionsGetEverythingAfterACutAndABurst() throws Exception {
    int burst = 6_000;
    newSession("absent", NEWS).hangUp();
    try (MqttWire prompt = newSession("prompt", NEWS);
        MqttWire slow = newSession("slow", NEWS)) {
      source.link.goDown();
      publish(8_000, 0, _ -> NEWS);
      source.link.heal();
      expect(prompt, 8_000);

      publish(burst, 3 * MEMORY_BYTES / burst, _ -> NEWS);
      expect(prompt, burst);

      expect(slow, 8_000);
      expect(slow, burst);
    }
    try (MqttWire back = connect("absent", true)) {
      expect(back, 8_000);
      expect(back, burst);
    }
    assertThat(page("/healthz")).contains("\"status\":\"ok\"");
  }

  @Test
  void departedUsersLeaveRoomForNewOnes() throws Exception {
    try (MqttWire staying = newSession("staying", NEWS)) {
      publish(20_000, 0, n -> "users/" + n + "/inbox");
      assertThat(staying.through(END)).hasSize(1);
    }
    try (MqttWire newcomer = newSession("newcomer", "users/new/#")) {
      publish(100, 0, n -> "users/new/" + n);
      expect(newcomer, 100);
    }
    assertThat(page("/healthz")).contains("\"status\":\"ok\"");
  }

  @Test
  void aDeviceLearnsThatARestartHasEndedItsSession() throws Exception {
    newSession("device", NEWS).hangUp();
    edge.stop();
    publish(3, 0, _ -> NEWS);
    startEdge();

    try (MqttWire device = newSession("device", NEWS)) {
      publish(5, 0, _ -> NEWS);
      expect(device, 5);
    }
  }
}
