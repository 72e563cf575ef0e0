package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.Routing;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens a sample journal of release 1.5.0, in which two clean stops have recorded the offsets of
 * QoS 0 messages outside a checkpoint; see {@link StoredStateIT}.
 */
final class StoredOffsetsTest {
  private static final Path FOLDER = Path.of("src/test/resources/stored-offsets-1");
  private static final Message BRIEF = Message.builder("brief").qos(QoS.AT_MOST_ONCE).build();

  private static BlipMQ blip;

  @BeforeAll
  static void open(@TempDir Path temp) throws Exception {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(FOLDER)) {
      write(temp.resolve("written"));
    }
    SampleBroker.copySegments(FOLDER, temp.resolve("copy"));
    blip = BlipMQ.open(EmbeddedOptions.journaled(temp.resolve("copy")));
  }

  @AfterAll
  static void close() {
    blip.close();
  }

  @Test
  void aTopicOfQos0MessagesIsEmptyAndContinuesItsOffsets() throws InterruptedException {
    assertThat(blip.admin().describe("brief").depth()).isZero();
    assertThat(readAfterAPublish("brief")).containsExactly("4 next");
  }

  @Test
  void storedMessagesKeepTheirOffsetsBetweenTheLostOnes() throws InterruptedException {
    assertThat(blip.admin().describe("mixed").published()).isEqualTo(2);
    assertThat(readAfterAPublish("mixed")).containsExactly("0 stored", "3 stored", "6 next");
  }

  @Test
  void eachPartitionHasItsOwnEnd() {
    assertThat(blip.admin().describe("wide").partitions())
        .extracting(partition -> partition.nextOffset())
        .containsExactly(0L, 2L);
  }

  private static List<String> readAfterAPublish(String topic) throws InterruptedException {
    blip.publish(topic, "next");
    List<String> read = new ArrayList<>();
    try (Consumer all =
        blip.subscribe(topic, SubscribeOptions.unnamed().from(StartPosition.earliest()))) {
      Delivery delivery;
      do {
        delivery = all.receive();
        read.add(delivery.offset() + " " + delivery.text());
      } while (!delivery.text().equals("next"));
    }
    return read;
  }

  private static void write(Path scratch) throws Exception {
    // With a retention of their own, the topics keep their messages as the sample ages.
    TopicOptions kept = TopicOptions.defaults().withRetention(Retention.ofMessages(100));
    PublishOptions second = PublishOptions.defaults().withRouting(new Routing.ToPartition(1));
    for (int run = 0; run < 2; run++) {
      try (BlipMQ writer = BlipMQ.open(EmbeddedOptions.journaled(scratch))) {
        if (run == 0) {
          writer.topics().create("brief", kept);
          writer.topics().create("mixed", kept);
          writer.topics().create("wide", kept.withPartitions(2));
        }
        writer.publish("mixed", "stored");
        for (String topic : List.of("brief", "brief", "mixed", "mixed")) {
          writer.publish(topic, BRIEF);
        }
        writer.topic("wide", second).publish(BRIEF);
      }
    }
    SampleBroker.copySegments(scratch, FOLDER);
  }
}
