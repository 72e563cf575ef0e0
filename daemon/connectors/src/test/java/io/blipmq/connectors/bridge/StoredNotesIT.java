package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.ConnectionClaims;
import io.blipmq.connectors.bridge.CloudBroker.Publish;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The notes that a release has stored keep their meaning. */
final class StoredNotesIT {
  private static final Duration LONG = Duration.ofSeconds(50);

  private final BlipMQ local = BlipMQ.open();
  private final CloudBroker cloud = new CloudBroker();
  private final BridgeOptions options =
      new BridgeOptions("b", cloud.remote(), List.of("up/#"), List.of());
  private final BridgeState state = new BridgeState(local, options);

  StoredNotesIT() throws IOException {}

  @AfterEach
  void close() throws IOException {
    local.close();
    cloud.close();
  }

  private void loadSample(int version) throws IOException {
    Properties notes = new Properties();
    try (InputStream in =
        getClass().getResourceAsStream("/bridge-notes-" + version + ".properties")) {
      notes.load(in);
    }
    notes.stringPropertyNames().forEach(name -> state.put(name, notes.getProperty(name)));
  }

  private void retain(String topic, String text) throws InterruptedException {
    local.topic(topic).publish(Message.builder(text).header("blip-retain", "1").build());
  }

  @Test
  void theDigestsSayWhichValuesWereMissed() throws Exception {
    loadSample(1);
    retain("up/same", "old");
    retain("up/door", "new");
    retain("up/unsure", "old");
    try (Bridge _ = Bridge.start(local, options)) {
      await().atMost(LONG).until(() -> cloud.accepted.size() >= 3);
    }
    assertThat(cloud.accepted)
        .containsExactlyInAnyOrder(
            new Publish("up/door", "new", true),
            new Publish("up/gone", "", true),
            new Publish("up/unsure", "old", true));
  }

  @Test
  void aValueThatExpiredWhileTheBridgeWasStoppedIsNotCleared() throws Exception {
    loadSample(2);
    try (Bridge _ = Bridge.start(local, options)) {
      await()
          .atMost(LONG)
          .until(() ->
              state.names("digests-1 ").stream()
                  .allMatch(number -> state.get("digests-1 " + number).isEmpty()));
    }
    assertThat(cloud.accepted).containsExactly(new Publish("up/gone", "", true));
  }

  @Test
  void theEndOfACrossedValueIsStored() throws Exception {
    try (Bridge _ = Bridge.start(local, options)) {
      local.topic("up/same").publish(Message.builder("v").retained().ttlMillis(3_600_000).build());
      await()
          .atMost(LONG)
          .until(() -> state.get("digests-1 858").length() > "1 up/same\0".length());
    }
    assertThat(state.get("digests-1 858")).matches("\\w+ up/same\0expires-1:\\d{13}\0");
  }

  @Test
  void aNoteEndsWithItsLastDigest() throws Exception {
    loadSample(1);
    state.put("digests-1 7", "");
    RetainedDigests digests = new RetainedDigests(state);
    digests.load(_ -> true);
    digests.put("up/gone", RetainedDigests.NONE);
    digests.store(Long.MAX_VALUE);
    assertThat(state.names("digests-1 ")).containsExactly("34", "674", "858");
  }

  @Test
  void aBridgeFromBeforeTheDigestsRepeatsNothing() throws Exception {
    state.put("retained up/#", "#");
    retain("up/same", "old");
    try (Bridge bridge = Bridge.start(local, options)) {
      await().atMost(LONG).during(Duration.ofSeconds(1)).until(() -> bridge.stats().connected());
    }
    assertThat(cloud.accepted).isEmpty();
    RetainedDigests digests = new RetainedDigests(state);
    digests.load(_ -> true);
    assertThat(digests.get("up/same")).isEqualTo(RetainedDigests.of(Message.of("old")));
  }

  @Test
  void aLostGroupContinuesAfterTheStoredTime() throws Exception {
    loadSample(3);
    var group = SubscribeOptions.group("bridge-b");
    var recovery = new GroupRecovery("down/#", group, state, new Warnings("b"));
    try (BlipMQ far = BlipMQ.open()) {
      for (int i = -1; i <= 1; i++) {
        far.topic("down/a")
            .publish(Message.builder("" + i).createdMillis(1767225600000L + i).build());
      }
      recovery.check(far, true);
      try (Consumer consumer = far.subscribe("down/#", group)) {
        assertThat(consumer.receiveBatch(3, LONG))
            .filteredOn(recovery::admit)
            .extracting(Delivery::text)
            .containsExactly("1");
      }
    }
    recovery.store();
    assertThat(state.get("received-1 down/#")).isEqualTo("1767225600001");
  }

  @Test
  void anUnfinishedGroupIsMovedToTheFirstStart() throws Exception {
    loadSample(5);
    var group = SubscribeOptions.group("bridge-b").from(StartPosition.earliest());
    RemoteGroups groups = new RemoteGroups(List.of("down/#"), group, state, new Warnings("b"));
    groups.started();
    try (BlipMQ far = BlipMQ.open()) {
      far.topic("down/a").publish(Message.builder("before").createdMillis(1).build());
      far.topic("down/a").publish("since");
      far.subscribe("down/#", group).close();
      groups.create(far);
      try (Consumer consumer = far.subscribe("down/#", group)) {
        assertThat(consumer.receive(LONG).orElseThrow().text()).isEqualTo("since");
      }
    }
    assertThat(state.names("creating-1 ")).isEmpty();
  }

  @Test
  void onlyAnotherIdThanTheStoredOneIsAReplacement() throws Exception {
    for (String id : List.of("0123456789abcdef", "other")) {
      loadSample(4);
      var warnings = new Warnings("b");
      new RemoteGroups(List.of(), SubscribeOptions.group("bridge-b"), state, warnings)
          .recover(local, id);
      assertThat(warnings.current().containsKey("broker-replaced")).isEqualTo(id.equals("other"));
    }
  }

  @Test
  void theRemoteGroupStartsAtTheStoredTimeAndTheTokenStays() throws Exception {
    loadSample(1);
    var group = SubscribeOptions.group("bridge-b").from(new StartPosition.Latest());
    RemoteGroups groups = new RemoteGroups(List.of("down/#"), group, state, new Warnings("b"));
    groups.started();
    try (BlipMQ far = BlipMQ.open()) {
      far.topic("down/a").publish(Message.builder("before").createdMillis(1).build());
      far.topic("down/a").publish("since");
      groups.create(far);
      try (Consumer consumer = far.subscribe("down/#", group)) {
        assertThat(consumer.receive(LONG).orElseThrow().text()).isEqualTo("since");
      }
    }
    List<Object> tokens = new ArrayList<>();
    groups.claim(
        (BlipMQ)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {BlipMQ.class, ConnectionClaims.class},
                (_, _, arguments) -> tokens.add(arguments[0])));
    assertThat(tokens).containsExactly("5f0c2a9e-7b1d-4c63-9e58-0d3a6b7c8f21");
  }
}
