package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.gateway.connection.config.MqttConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens sample journals with pattern topics; see {@link StoredStateIT}. */
final class StoredPatternTopicIT {
  private static final Path FOLDER = Path.of("src/test/resources/stored-pattern-topic-1");
  private static final Path READERS = Path.of("src/test/resources/stored-pattern-topic-2");
  private static final Instant WRITTEN = Instant.parse("2027-01-01T00:00:00Z");
  private static final Duration DELAY = Duration.ofHours(1);

  /** So many that the session's settled ranges do not cover all the messages between them. */
  private static final int BACKLOG = 40;

  private static final String ALL = "orders/#";
  private static final SubscribeOptions GROUP = SubscribeOptions.group("billing");
  private static final SubscribeOptions REPLAY =
      SubscribeOptions.unnamed().from(StartPosition.earliest());

  @Test
  void everyMessageKeepsItsName(@TempDir Path temp) throws Exception {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(FOLDER)) {
      write(temp.resolve("written"));
    }
    SampleBroker.copySegments(FOLDER, temp.resolve("copy"));

    try (var sample = open(temp.resolve("copy"), WRITTEN.plusSeconds(30));
        BlipMQ blip = new EmbeddedBroker(sample.broker)) {
      assertThat(sample.broker.topicNames()).containsExactly(ALL);
      assertThat(blip.topics().describe(ALL).options().partitions()).isEqualTo(2);
      blip.publish("orders/1", message("again").dedupId("id").build());
      blip.publish("orders/4", message("same id").dedupId("id").build());
      assertThat(read(blip, ALL, REPLAY, 7))
          .containsExactlyInAnyOrder(
              "orders/old=after",
              "orders/1=settled",
              "orders/1=waiting",
              "orders/2=other",
              "orders/3=other",
              "orders/state=open",
              "orders/4=same id");
      assertThat(read(blip, "orders/old", GROUP, 1)).containsExactly("orders/old=after");
      assertThat(read(blip, ALL, SubscribeOptions.unnamed().withRetained(), 1))
          .containsExactly("orders/state=open");

      sample.skip(DELAY);
      sample.broker.runTimers();

      assertThat(read(blip, "orders/1", GROUP, 2))
          .containsExactly("orders/1=waiting", "orders/1=delayed");
    }
  }

  @Test
  void readersKeepTheirOrderFiltersAndDeadLetters(@TempDir Path temp) throws Exception {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(READERS)) {
      writeReaders(temp.resolve("written"));
    }
    SampleBroker.copySegments(READERS, temp.resolve("copy"));

    try (var sample = open(temp.resolve("copy"), WRITTEN.plusSeconds(30));
        BlipMQ blip = new EmbeddedBroker(sample.broker)) {
      try (Consumer billing = blip.subscribe(ALL, GROUP)) {
        Delivery start = next(billing);
        Delivery other = next(billing);
        assertThat(List.of(start.text(), other.text())).containsExactly("start", "other");
        other.ack();
        start.ack();
        Delivery stop = next(billing);
        assertThat(stop.text()).isEqualTo("stop");
        stop.ack();
      }

      assertThat(sample.broker.topicNames()).contains("$dlq/orders/#/billing");
      assertThat(read(blip, "$dlq/orders/+/billing", REPLAY, 2))
          .containsExactly("$dlq/orders/1/billing=refused", "$dlq/orders/2/billing=refused");
      assertThat(blip.topics().resendDeadLetters("orders/2", "billing")).isOne();
      assertThat(read(blip, ALL, GROUP, 1)).containsExactly("orders/2=refused");

      try (var lamp = HouseholdDevice.oneAtATime(sample.gateway.port(), "lamp")) {
        for (int i = 1; i < BACKLOG; i++) {
          assertThat(lamp.take()).isEqualTo("lamps/a=" + i);
          lamp.acknowledge();
        }
        assertThat(lamp.take()).isEqualTo("lamps/b=after");
      }
    }
  }

  private static Delivery next(Consumer reader) throws InterruptedException {
    return reader.receive(Duration.ofSeconds(30)).orElseThrow();
  }

  private static SampleBroker open(Path folder, Instant now) throws Exception {
    return new SampleBroker(folder, now, MqttConfig.defaults());
  }

  private static Message.Builder message(String text) {
    return Message.builder(text).createdMillis(WRITTEN.toEpochMilli());
  }

  private static List<String> read(BlipMQ blip, String pattern, SubscribeOptions options, int count)
      throws InterruptedException {
    List<String> got = new ArrayList<>();
    try (Consumer reader = blip.subscribe(pattern, options)) {
      while (got.size() < count) {
        Delivery next = next(reader);
        got.add(next.topic() + "=" + next.text());
        next.ack();
      }
      assertThat(reader.receive(Duration.ZERO)).isEmpty();
    }
    return got;
  }

  private static void write(Path scratch) throws Exception {
    try (var sample = open(scratch, WRITTEN);
        BlipMQ blip = new EmbeddedBroker(sample.broker)) {
      blip.publish("orders/old", message("before").build());
      read(blip, "orders/old", GROUP, 1);
      var options = TopicOptions.defaults().withPartitions(2);
      blip.topics().create(ALL, options.withRetention(Retention.ofMessages(100)));
      blip.publish("orders/old", message("after").build());
      blip.publish("orders/1", message("settled").build());
      read(blip, "orders/1", GROUP, 1);
      blip.publish("orders/2", message("other").build());
      blip.publish("orders/3", message("other").header("h", "v").build());
      blip.publish("orders/1", message("waiting").dedupId("id").build());
      blip.publish("orders/1", message("delayed").delay(DELAY).build());
      blip.publish("orders/state", message("open").retained().build());
    }
    SampleBroker.copySegments(scratch, FOLDER);
  }

  private static void writeReaders(Path scratch) throws Exception {
    try (var sample = open(scratch, WRITTEN);
        BlipMQ blip = new EmbeddedBroker(sample.broker)) {
      blip.topics().create(ALL, TopicOptions.defaults());
      try (Consumer billing = blip.subscribe(ALL, GROUP)) {
        for (String name : List.of("orders/1", "orders/2")) {
          blip.publish(name, message("refused").build());
          next(billing).reject();
        }
        await()
            .until(() ->
                blip.admin().countDeadLetters(ALL, "billing", DeadLetterSelection.all()) == 2);
      }
      blip.topics().alterGroup(ALL, "billing", GroupSettings.unchanged().withOrderByName(true));
      blip.publish("orders/3", message("start").build());
      blip.publish("orders/3", message("stop").build());
      blip.publish("orders/4", message("other").build());

      blip.topics().create("lamps/#", TopicOptions.defaults());
      try (var lamp = HouseholdDevice.oneAtATime(sample.gateway.port(), "lamp")) {
        lamp.subscribe("lamps/a", 1);
        for (int i = 0; i < BACKLOG; i++) {
          blip.publish("lamps/a", message(Integer.toString(i)).build());
          blip.publish("lamps/b", message("before").build());
        }
        assertThat(lamp.take()).isEqualTo("lamps/a=0");
        lamp.subscribe("lamps/b", 1);
        blip.publish("lamps/b", message("after").build());
        // This settlement carries the start of the second filter.
        lamp.acknowledge();
        assertThat(lamp.take()).isEqualTo("lamps/a=1");
      }
    }
    SampleBroker.copySegments(scratch, READERS);
  }
}
