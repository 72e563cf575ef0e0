package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cancelled task cleans up with its interrupt status set, and must lose nothing by that. */
final class InterruptIT {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  @TempDir Path folder;
  private @Nullable LoopbackBroker server;

  private BlipMQ open(boolean remote) {
    if (!remote) {
      return BlipMQ.open(EmbeddedOptions.journaled(folder.resolve("journal")));
    }
    if (server == null) {
      server = LoopbackBroker.journaled(folder.resolve("journal"));
    }
    return server.connect();
  }

  @AfterEach
  void stopServer() {
    var ignored = Thread.interrupted();
    if (server != null) {
      server.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void closeConfirmsPublishesAndKeepsAcknowledgements(boolean remote) throws InterruptedException {
    List<CompletableFuture<Confirmation>> sent = new ArrayList<>();
    try (BlipMQ broker = open(remote);
        Consumer consumer = broker.subscribe("t", GROUP)) {
      broker.topic("t").publish("job");
      Delivery job = consumer.receive(LONG).orElseThrow();
      Thread.currentThread().interrupt();
      consumer.ack(job);
      for (int i = 0; i < 100; i++) {
        sent.add(broker.topic("t").publishAsync(Message.of("result " + i)));
      }
    }
    assertThat(Thread.interrupted()).isTrue();
    assertThat(sent).allSatisfy(future -> assertThat(future).isCompleted());

    try (BlipMQ broker = open(remote);
        Consumer consumer = broker.subscribe("t", GROUP)) {
      for (int i = 0; i < 100; i++) {
        assertThat(consumer.receive(LONG).orElseThrow().text()).isEqualTo("result " + i);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void interruptedBackupsDoNotBlockTheNextOne(boolean remote) throws InterruptedException {
    try (BlipMQ broker = open(remote)) {
      broker.topic("t").publish("kept");
      Path backup = folder.resolve("backup");
      for (int i = 0; i < 5; i++) {
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> broker.admin().backup(backup))
            .isNotInstanceOf(BlipException.QueueFull.class);
        assertThat(Thread.interrupted()).isTrue();
      }
      assertThat(broker.admin().backup(backup).bytes()).isPositive();
      assertThat(broker.topic("t").publish("more").offset()).isOne();
    }
  }

  @Test
  void aJournalOpensOnAnInterruptedThread() throws InterruptedException {
    try (BlipMQ broker = open(false)) {
      broker.subscribe("t", GROUP).close();
      broker.topic("t").publish("kept");
    }
    Thread.currentThread().interrupt();
    try (BlipMQ broker = open(false);
        Consumer consumer = broker.subscribe("t", GROUP)) {
      assertThat(Thread.interrupted()).isTrue();
      assertThat(consumer.receive(LONG).orElseThrow().text()).isEqualTo("kept");
    }
  }
}
