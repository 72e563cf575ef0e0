package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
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

/** Opens a sample journal with a pattern topic; see {@link StoredStateIT}. */
final class StoredPatternTopicIT {
  private static final Path FOLDER = Path.of("src/test/resources/stored-pattern-topic-1");
  private static final Instant WRITTEN = Instant.parse("2027-01-01T00:00:00Z");
  private static final Duration DELAY = Duration.ofHours(1);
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
        Delivery next = reader.receive(Duration.ofSeconds(30)).orElseThrow();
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
}
