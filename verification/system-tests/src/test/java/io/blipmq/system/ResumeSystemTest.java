package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Java subscribers without a group follow a pattern while the broker's process is killed. */
@Tag("slow")
@Timeout(600)
final class ResumeSystemTest {
  private static final Duration LONG = Duration.ofSeconds(90);
  private static final boolean CAMPAIGN = Boolean.getBoolean("blipmq.campaign");

  @TempDir Path folder;

  @Test
  void throughKills() throws InterruptedException {
    try (Daemon broker = Daemon.in(folder).with("PORT", Integer.toString(Ports.reserve())).start();
        BlipMQ publisher = broker.client();
        BlipMQ subscriber = broker.client()) {
      follow(
          publisher,
          subscriber,
          CAMPAIGN ? 5 : 1,
          () -> {
            broker.kill();
            broker.start();
          });
    }
  }

  @Test
  @Tag("campaign")
  void throughFailovers() throws Exception {
    try (RunningCluster cluster = new RunningCluster(folder, 3).start();
        BlipMQ publisher = cluster.client();
        BlipMQ subscriber = cluster.client()) {
      List<String> killed = new ArrayList<>();
      follow(
          publisher,
          subscriber,
          3,
          () -> {
            if (!killed.isEmpty()) {
              cluster.node(killed.getLast()).start();
              cluster.awaitReady(killed.getLast());
            }
            killed.add(cluster.leader());
            cluster.node(killed.getLast()).kill();
          });
    }
  }

  private static void follow(BlipMQ publisher, BlipMQ subscriber, int failures, Runnable fail)
      throws InterruptedException {
    List<String> seen = new CopyOnWriteArrayList<>();
    Map<String, String> copy = new ConcurrentHashMap<>();
    SubscribeOptions slow = SubscribeOptions.unnamed().withPrefetch(1).withGapListener(_ -> {});
    subscriber.subscribe("p/#", slow).listen(one -> seen.add(one.text()));
    subscriber
        .subscribe("p/#", slow.withRetained())
        .listen(one -> copy.compute(one.topic(), (_, _) -> one.size() == 0 ? null : one.text()));
    List<String> confirmed = new ArrayList<>();
    Map<String, String> flags = new HashMap<>();
    for (int round = 0; round <= failures; round++) {
      for (int i = 0; i < 60; i++) {
        String topic = "p/" + i % (7 + round);
        String value = i % 11 == 0 ? "" : round + "/" + i;
        publisher.topic(topic).publish(Message.builder(value).retained().build());
        confirmed.add(value);
        flags.compute(topic, (_, _) -> value.isEmpty() ? null : value);
      }
      if (round < failures) {
        fail.run();
      }
    }
    await().atMost(LONG).untilAsserted(() -> assertThat(seen).isEqualTo(confirmed));
    await().atMost(LONG).untilAsserted(() -> assertThat(copy).isEqualTo(flags));
  }
}
