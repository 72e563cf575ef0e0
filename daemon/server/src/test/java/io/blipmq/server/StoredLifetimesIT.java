package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.DelayedQuery;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.registry.recovery.Checkpoint;
import io.blipmq.core.topic.table.RetainedStore;
import io.blipmq.gateway.connection.config.MqttConfig;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens a journal that release 1.7.0 wrote by running {@link #write}, and accounts for each of its
 * messages. They have no time of receipt, so their lifetimes count from their creation.
 */
final class StoredLifetimesIT {
  private static final Path FOLDER = Path.of("src/test/resources/stored-lifetimes-1");
  private static final Instant WRITTEN = Instant.parse("2027-01-01T00:00:00Z");
  private static final Duration HOUR = Duration.ofHours(1);

  private Path copy;
  private SampleBroker sample;
  private BlipMQ client;

  @BeforeEach
  void open(@TempDir Path temp) throws IOException {
    copy = temp;
    SampleBroker.copySegments(FOLDER, copy);
    start(WRITTEN.plusSeconds(300));
  }

  private void start(Instant now) throws IOException {
    sample = new SampleBroker(copy, now, MqttConfig.defaults());
    client = new EmbeddedBroker(sample.broker);
  }

  @AfterEach
  void close() {
    sample.close();
  }

  private void restartAfter(Duration time) throws IOException {
    Instant then = sample.now().plus(time);
    sample.close();
    start(then);
  }

  private List<String> stored(String topic) {
    return client.admin().browse(topic, BrowseOptions.oldest()).messages().stream()
        .map(entry -> entry.message().text())
        .toList();
  }

  private List<String> consume(String topic, int count) throws InterruptedException {
    List<String> texts = new ArrayList<>();
    try (Consumer group = client.subscribe(topic, "g")) {
      while (texts.size() < count) {
        Delivery next = group.receive();
        texts.add(next.text());
        group.ack(next);
      }
      assertThat(group.receive(Duration.ZERO)).isEmpty();
    }
    return texts;
  }

  @Test
  void everyMessageIsThere() throws Exception {
    for (String topic : List.of("own-ttl", "topic-ttl", "hour")) {
      assertThat(consume(topic, 4)).containsExactly("old 0", "old 1", "new 0", "new 1");
    }
    assertThat(stored("history")).containsExactly("old 0", "old 1", "new 0", "new 1");
    assertThat(stored("$dlq/failing/g")).containsExactly("rejected");
    assertThat(consume("later", 1)).containsExactly("released");
    assertThat(client.admin().delayed(DelayedQuery.all()))
        .map(delayed -> delayed.message().text())
        .containsExactly("soon", "tomorrow");
    assertThat(sample.http.get("retained").findValuesAsString("topic"))
        .containsExactly("values/new", "values/old");
    assertThat(sample.redis("XRANGE stream - +")).matches(".* a .* b .* c");
    assertThat(sample.redis("XREADGROUP GROUP g c STREAMS stream >")).contains(" b ").endsWith("c");
    String both = sample.redis("LRANGE list 0 -1") + " " + sample.redis("LRANGE view 0 -1");
    assertThat(both.strip().split(" ", -1)).containsExactlyInAnyOrder("x", "y", "z");
  }

  @Test
  void oldMessagesKeepTheirRuleBesideNewOnes() throws Exception {
    for (String topic : List.of("own-ttl", "topic-ttl", "hour")) {
      client.publish(topic, created("received now", 50).ttl(HOUR).build());
    }
    restartAfter(Duration.ofMinutes(30));

    assertThat(consume("own-ttl", 3)).containsExactly("new 0", "new 1", "received now");
    assertThat(consume("topic-ttl", 3)).containsExactly("new 0", "new 1", "received now");
    await()
        .untilAsserted(
            () -> assertThat(stored("hour")).containsExactly("new 0", "new 1", "received now"));
    RetainedStore values = sample.broker.retained();
    assertThat(values.matching("#", "").filter(value -> !values.hasExpired(value.getValue())))
        .map(Map.Entry::getKey)
        .containsExactly("values/new");
    assertThat(stored("history")).hasSize(4);
  }

  @Test
  void aWaitingMessageHoldsItsIdAndOutlivesAShorterRetention() throws Exception {
    client.publish("later", Message.builder("duplicate").dedupId("tomorrow").build());
    assertThat(consume("later", 1)).containsExactly("released");
    restartAfter(Duration.ofDays(1));

    assertThat(consume("later", 2)).containsExactly("soon", "tomorrow");
  }

  private static Message.Builder created(String text, int minutesAgo) {
    return Message.builder(text)
        .createdMillis(WRITTEN.minusSeconds(60L * minutesAgo).toEpochMilli());
  }

  /** Writes the journal, with a checkpoint between the old and the new messages. */
  static void write(Path scratch, Path target) throws Exception {
    TopicOptions hour = TopicOptions.defaults().withRetention(new Retention(0, 0, HOUR));
    try (var sample = new SampleBroker(scratch, WRITTEN, MqttConfig.defaults())) {
      BlipMQ client = new EmbeddedBroker(sample.broker);
      client.admin().create("topic-ttl", TopicOptions.defaults().withDefaultTtl(HOUR));
      client.admin().create("hour", hour);
      client.admin().create("later", hour);
      List.of("own-ttl", "topic-ttl", "hour", "later")
          .forEach(topic -> client.subscribe(topic, "g").close());
      writeBatch(client, "old", 50);
      client.publish("later", created("released", 0).delayMillis(1).build());
      client.publish("later", created("soon", 0).delay(HOUR).build());
      client.publish("failing", created("rejected", 0).build());
      Consumer worker = client.subscribe("failing", "g");
      worker.reject(worker.receive(), "bad");
      worker.close();
      sample.redis("XADD stream * payload a", "XADD stream * payload b");
      sample.redis("XGROUP CREATE stream g 0", "RPUSH list x y z");
      Method checkpoint = Broker.class.getDeclaredMethod("checkpoint");
      checkpoint.setAccessible(true);
      var underWay = (Checkpoint) checkpoint.invoke(sample.broker);
      underWay.begin(true);
      await().until(() -> !underWay.isUnderWay());
    }
    try (var sample = new SampleBroker(scratch, WRITTEN.plusSeconds(10), MqttConfig.defaults())) {
      BlipMQ client = new EmbeddedBroker(sample.broker);
      writeBatch(client, "new", 0);
      client.publish(
          "later", created("tomorrow", 0).dedupId("tomorrow").delay(Duration.ofDays(1)).build());
      sample.redis("XADD stream * payload c", "LMOVE list view LEFT RIGHT");
    }
    SampleBroker.copySegments(scratch, target);
  }

  private static void writeBatch(BlipMQ client, String name, int minutesAgo)
      throws InterruptedException {
    for (int i = 0; i < 2; i++) {
      Message.Builder message = created(name + " " + i, minutesAgo);
      for (String topic : List.of("topic-ttl", "hour", "history")) {
        client.publish(topic, message.build());
      }
      client.publish("own-ttl", message.ttl(HOUR).build());
    }
    client.publish("values/" + name, created(name, minutesAgo).retained().ttl(HOUR).build());
  }
}
