package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Delivery;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A listener's drain through outages and restarts of a broker with a journal. */
final class DrainIT {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final Duration SHORT = Duration.ofMillis(100);

  @TempDir Path folder;

  private final Set<String> heard = ConcurrentHashMap.newKeySet();

  private void hear(Delivery delivery) {
    heard.add(delivery.text());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void timesOutDuringAnOutageAndFinishesAfterIt(boolean grouped) throws Exception {
    try (var broker = LoopbackBroker.journaled(folder);
        var proxy = new CuttingProxy(broker.port());
        BlipMQ direct = broker.connect();
        BlipMQ client = BlipMQ.connect(proxy.address())) {
      var options = grouped ? SubscribeOptions.group("g") : SubscribeOptions.unnamed();
      Listening news = client.subscribe("news/#", options).onMessage(this::hear);
      proxy.hold();
      for (int i = 0; i < 200; i++) {
        direct.publish("news/" + i % 100, "story " + i);
      }
      var patient = new FutureTask<>(() -> news.drain(LONG) ? heard.size() : -1);
      Thread.ofPlatform().daemon().start(patient);
      assertThat(news.drain(SHORT)).as("on a silent link").isFalse();
      proxy.target(0);
      proxy.cut();
      proxy.release();
      assertThat(news.drain(SHORT)).as("without a link").isFalse();

      proxy.target(broker.port());
      assertThat(patient.get()).isEqualTo(200);
    }
  }

  /** The first few messages fit into the client's buffer, and the others wait at the broker. */
  @ParameterizedTest
  @ValueSource(ints = {5, 200})
  void waitsForTheMessagesOfLightTopics(int count) throws Exception {
    try (var broker = LoopbackBroker.inMemory();
        BlipMQ client = broker.connect()) {
      for (int i = 0; i < 2_100; i++) {
        client.admin().create("news/crowd" + i, TopicOptions.defaults());
      }
      var allowed = new CountDownLatch(1);
      Listening news =
          client
              .subscribe("news/#", SubscribeOptions.unnamed().withPrefetch(10))
              .onMessage(delivery -> {
                allowed.await();
                hear(delivery);
              });
      try {
        for (int i = 0; i < count; i++) {
          Message story = Message.builder("story " + i).qos(QoS.AT_MOST_ONCE).build();
          client.topic("news/" + i / 2).publish(story);
        }
        client.publish("other", "confirmed after the stories");
        assertThat(broker.isLight("news/0")).isTrue();
        assertThat(news.drain(Duration.ofSeconds(1))).isFalse();
      } finally {
        allowed.countDown();
      }
      news.close();
      assertThat(heard).hasSize(count);
    }
  }

  /** A drain learns from this count that the broker's last answer about its positions is void. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCutThatEmptiesTheBufferCountsAsARewind(boolean grouped) throws Exception {
    try (var broker = LoopbackBroker.inMemory();
        var proxy = new CuttingProxy(broker.port());
        BlipMQ client = BlipMQ.connect(proxy.address())) {
      var options = grouped ? SubscribeOptions.group("g") : SubscribeOptions.unnamed();
      var consumer = (RemoteConsumer) client.subscribe("news", options);
      assertThat(consumer.receive(Duration.ZERO)).isEmpty();
      client.publish("news", "story");
      await().until(() -> consumer.buffers(_ -> true));
      long before = consumer.rewinds();

      proxy.target(0);
      proxy.cut();
      await().until(() -> !consumer.buffers(_ -> true));

      assertThat(consumer.rewinds()).isGreaterThan(before);
      proxy.target(broker.port());
    }
  }

  @Test
  void ignoresDelayedMessagesAndThoseThatARestartHasLost() throws InterruptedException {
    Message fleeting = Message.builder("fleeting").qos(QoS.AT_MOST_ONCE).build();
    Message delayed = Message.builder("tomorrow").delay(Duration.ofDays(1)).build();
    try (var broker = LoopbackBroker.journaled(folder);
        BlipMQ client = broker.connect()) {
      client.subscribe("t", "g").close();
      client.publish("t", fleeting);
      client.publish("t", "stored");
      client.publish("t", fleeting);
      client.publish("t", delayed);
    }
    try (var broker = LoopbackBroker.journaled(folder);
        BlipMQ client = broker.connect()) {
      assertThat(client.subscribe("t", "g").onMessage(this::hear).drain(LONG)).isTrue();
      assertThat(heard).containsExactly("stored");
    }
  }
}
