package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.connectors.bridge.CloudBroker.Publish;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The first copy of the retained values, when a restart or a cut gets in its way. */
final class RetainedCopyIT {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final int SHUTTING_DOWN = CloudBroker.DISCONNECT + 0x8B;

  @TempDir private Path folder;

  private static BridgeOptions out(CloudBroker cloud) {
    return new BridgeOptions("b", cloud.remote(), List.of("up/#"), List.of());
  }

  private static List<String> texts(CloudBroker cloud, String topic) {
    return cloud.accepted.stream()
        .filter(one -> one.topic().equals(topic))
        .map(Publish::text)
        .toList();
  }

  @Test
  void aValueWhoseMessageARestartTookFollowsTheBacklog() throws Exception {
    try (CloudBroker cloud = new CloudBroker()) {
      cloud.levels = Set.of();
      try (BlipMQ local = BlipMQ.open(EmbeddedOptions.journaled(folder));
          Bridge _ = Bridge.start(local, out(cloud))) {
        local.publish("up/a", "1");
        local.topic("up/a").publish(Message.builder("2").retained().qos(QoS.AT_MOST_ONCE).build());
      }
      cloud.levels = Set.of(5);
      try (BlipMQ local = BlipMQ.open(EmbeddedOptions.journaled(folder));
          Bridge _ = Bridge.start(local, out(cloud))) {
        await().atMost(LONG).until(() -> cloud.accepted.size() >= 2);
        assertThat(texts(cloud, "up/a")).containsExactly("1", "2");
      }
    }
  }

  @Test
  void aCutDuringTheCopyChangesNoOrder() throws Exception {
    try (CloudBroker cloud = new CloudBroker();
        BlipMQ local = BlipMQ.open()) {
      local.topic("up/a").publish(Message.builder("old").retained().build());
      cloud.onPublish = _ -> SHUTTING_DOWN;
      try (Bridge _ = Bridge.start(local, out(cloud))) {
        await().atMost(LONG).until(() -> cloud.publishes.get() > 0);
        local.publish("up/a", "new");
        local.topic("up/b").publish(Message.builder("1").retained().build());
        local.topic("up/b").publish(Message.builder("2").retained().build());
        cloud.onPublish = _ -> 0;
        await().atMost(LONG).until(() -> cloud.accepted.size() >= 4);
        assertThat(texts(cloud, "up/a")).containsExactly("old", "new");
        assertThat(texts(cloud, "up/b")).containsExactly("1", "2");
      }
    }
  }

  @Test
  @Tag("slow")
  void aRemovedValueIsClearedRemotelyOnlyIfItExpiredBeforeItCrossed() throws Exception {
    try (CloudBroker cloud = new CloudBroker();
        BlipMQ local = BlipMQ.open();
        Bridge bridge = Bridge.start(local, out(cloud))) {
      local.topic("up/a").publish(Message.builder("old").retained().build());
      await().atMost(LONG).until(() -> bridge.stats().sent() >= 1);
      local.topic("up/0").publish(Message.builder("crossed").retained().ttlMillis(4_000).build());
      await().atMost(LONG).until(() -> bridge.stats().sent() >= 2);
      cloud.levels = Set.of();
      cloud.onPublish = _ -> SHUTTING_DOWN;
      local.publish("up/cut", "");
      await().atMost(LONG).until(() -> cloud.publishes.get() > cloud.accepted.size());
      local.topic("up/a").publish(Message.builder("late").retained().ttlMillis(1).build());
      await()
          .atMost(LONG)
          .until(() -> ((BrokerTables<?>) local).entries(BrokerTables.RETAINED).isEmpty());

      cloud.onPublish = _ -> 0;
      cloud.levels = Set.of(5);
      await().atMost(LONG).until(() -> texts(cloud, "up/a").contains(""));
      local.publish("up/last", "");
      await().atMost(LONG).until(() -> !texts(cloud, "up/last").isEmpty());
      assertThat(texts(cloud, "up/0")).containsOnly("crossed");
    }
  }
}
