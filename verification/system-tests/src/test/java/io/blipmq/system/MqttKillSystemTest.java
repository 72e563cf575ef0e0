package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * SIGKILL under MQTT traffic of sessions that last, with clients of Eclipse Paho: one that reads
 * all the time, one that comes and goes without a word, one that is away until the end. Nothing is
 * lost, and at QoS 2 nothing comes twice or out of order, neither on the way in nor on the way out.
 */
@Tag("slow")
class MqttKillSystemTest {
  private static final int KILLS = Boolean.getBoolean("blipmq.campaign") ? 40 : 3;

  /** The least that gets through between one SIGKILL and the next. */
  private static final int MESSAGES = 300;

  /** The writer goes on for this many messages after a wait, so that a kill falls into traffic. */
  private static final int OVERRUN = 2_000;

  private static final Duration LONG = Duration.ofSeconds(100);

  @TempDir Path folder;

  @ParameterizedTest(name = "QoS {0}")
  @ValueSource(ints = {1, 2})
  @Timeout(900)
  void nothingIsLostAndQos2ComesOnceAndInOrder(int qos) throws Exception {
    int port = Ports.reserve();
    try (Daemon daemon = Daemon.in(folder).with("PORT", Integer.toString(port)).start();
        LastingClient writer = new LastingClient(port, "writer");
        LastingClient reader = new LastingClient(port, "reader");
        LastingClient visitor = new LastingClient(port, "visitor");
        LastingClient sleeper = new LastingClient(port, "sleeper")) {
      for (LastingClient client : List.of(reader, visitor, sleeper)) {
        client.connect();
        client.subscribe("t/+", qos);
      }
      visitor.drop();
      sleeper.drop();
      writer.connect();
      writer.publishAsLongAsOpen("t/k", qos);
      for (int kill = 1; kill <= KILLS; kill++) {
        visitor.connect();
        awaitMore(writer, MESSAGES / 2);
        visitor.drop();
        awaitMore(writer, MESSAGES / 2);
        int writerBefore = writer.connections();
        int readerBefore = reader.connections();
        daemon.kill();
        daemon.start();
        // Paho 1.2.5 may never reconnect if it loses a connection right after the CONNACK.
        await(writer, each -> each.connections() > writerBefore);
        await(reader, each -> each.connections() > readerBefore);
      }
      awaitMore(writer, MESSAGES);
      List<Integer> all = writer.stopPublishing();
      visitor.connect();
      sleeper.connect();
      await(writer, each -> each.completed() >= all.size());
      List<LastingClient> readers = List.of(reader, visitor, sleeper);
      for (LastingClient client : readers) {
        Awaitility.await()
            .atMost(LONG)
            .untilAsserted(() -> assertThat(missing(client, all)).as(client.name()).isEmpty());
      }
      if (qos == 2) {
        // All have the same, in the order in which the broker has it.
        assertThat(sleeper.got()).doesNotHaveDuplicates();
        assertThat(readers).allSatisfy(each -> assertThat(each.got()).isEqualTo(sleeper.got()));
      }
    }
  }

  /** AssertJ's containsAll would take quadratic time. */
  private static List<Integer> missing(LastingClient client, List<Integer> all) {
    Set<Integer> got = new HashSet<>(client.got());
    return all.stream().filter(number -> !got.contains(number)).toList();
  }

  private static void awaitMore(LastingClient writer, int messages) {
    int completed = writer.completed() + messages;
    writer.allow(messages + OVERRUN);
    await(writer, each -> each.completed() >= completed);
  }

  private static void await(LastingClient client, Predicate<LastingClient> condition) {
    Awaitility.await()
        .atMost(LONG)
        .pollInterval(Duration.ofMillis(2))
        .until(() -> client, condition);
  }
}
