package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Subscribers without a group, where either the broker or the client predates bookmarks. */
@Tag("campaign")
@Timeout(1200)
final class EarlierSubscribersSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  private final List<String> seen = new ArrayList<>();

  @ParameterizedTest
  @MethodSource("io.blipmq.system.EarlierRelease#withoutBookmarks")
  void workTogetherInBothDirections(EarlierRelease release, @TempDir Path folder) throws Exception {
    Path earlier = release.jar(folder);
    Path data = Files.createDirectory(folder.resolve("broker"));
    try (Daemon broker = Daemon.cold(data).with("PORT", Integer.toString(Ports.reserve()))) {
      broker.useJar(earlier);
      try (BlipMQ client = broker.start().client()) {
        refusesWhatTheBrokerWouldIgnore(client);
        followsThroughAnUpgrade(client, broker);
        servesTheEarlierClient(client, broker, earlier, folder);
      }
    }
  }

  private static void refusesWhatTheBrokerWouldIgnore(BlipMQ client) {
    for (SubscribeOptions options :
        List.of(
            SubscribeOptions.unnamed().withRetained(),
            SubscribeOptions.group("g").withPublicationOrder())) {
      assertThatThrownBy(() -> client.subscribe("p/+", options))
          .isInstanceOf(BlipException.InvalidRequest.class)
          .hasMessageMatching(".*does not support the option (retained|publication_order); .*");
    }
    assertThatThrownBy(() -> client.browserToken(LONG, "t")).hasMessageContaining("token.issue");
  }

  private void followsThroughAnUpgrade(BlipMQ client, Daemon broker) throws Exception {
    SubscribeOptions told = SubscribeOptions.unnamed().withGapListener(_ -> seen.add("gap"));
    try (Consumer consumer = client.subscribe("t", told)) {
      for (String step : List.of("earlier", "upgraded", "restarted")) {
        client.publish("t", "before " + step);
        take(consumer);
        assertThat(broker.stop()).isZero();
        if (step.equals("upgraded")) {
          broker.useJar(Daemon.jar());
        }
        broker.start();
        client.publish("t", step);
        take(consumer);
      }
    }
    assertThat(String.join(", ", seen))
        .isEqualTo(
            "before earlier, gap, earlier, before upgraded, gap, upgraded, before restarted,"
                + " restarted");
  }

  private void take(Consumer consumer) throws InterruptedException {
    Delivery delivery = consumer.receive(LONG).orElseThrow();
    consumer.ack(delivery);
    seen.add(delivery.text());
  }

  private static void servesTheEarlierClient(
      BlipMQ client, Daemon broker, Path earlier, Path folder) throws Exception {
    try (Daemon sub =
        Daemon.cold(Files.createDirectory(folder.resolve("sub")))
            .running("sub", "t", "--addr", "127.0.0.1:" + broker.port(), "--from", "earliest")) {
      sub.useJar(earlier);
      sub.launch();
      Awaitility.await().atMost(LONG).until(() -> sub.output().lines().count() == 6);
      broker.kill();
      broker.start();
      client.publish("t", "after a crash");
      Awaitility.await().atMost(LONG).until(() -> sub.output().contains("after a crash"));
      assertThat(sub.output().lines()).hasSize(7);
    }
  }
}
