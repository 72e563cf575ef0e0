package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Durability;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Job;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Workers drain a broker that their jobs have filled, and their results are kept. */
class FullBrokerTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g").forJobs();
  private static final String RESULT = "r".repeat(700);

  @TempDir Path folder;

  private static List<Job> fill(BlipMQ blip) throws InterruptedException {
    List<Job> jobs = new ArrayList<>();
    for (int bytes : List.of(50_000, 500)) {
      try {
        while (true) {
          jobs.add(blip.enqueue("t", Message.builder(new byte[bytes]).keepResult().build()));
        }
      } catch (BlipException.QueueFull | BlipException.StorageFull full) {
        assertThat(full).hasMessageContaining("raise");
      }
    }
    return jobs;
  }

  private static Durability finish(BlipMQ blip, Consumer worker, String result)
      throws InterruptedException {
    Delivery job = worker.receive();
    Durability durability = blip.reply(job, Message.of(result)).join().durability();
    worker.ack(job);
    return durability;
  }

  @Test
  void aFullJournalStoresSmallResultsAndKeepsLargeOnesInMemory() throws InterruptedException {
    EmbeddedOptions options = EmbeddedOptions.journaled(folder).withMaxJournalBytes(64 << 20);
    String id;
    String largeId;
    try (BlipMQ blip = BlipMQ.open(options);
        Consumer worker = blip.subscribe("t", GROUP)) {
      List<Job> jobs = fill(blip);
      id = jobs.getFirst().id();
      largeId = jobs.get(1).id();
      assertThat(finish(blip, worker, RESULT.repeat(10))).isNotEqualTo(Durability.MEMORY);
      assertThat(finish(blip, worker, RESULT.repeat(200))).isEqualTo(Durability.MEMORY);
      assertThat(jobs.get(1).status().result()).isPresent();
      assertThat(fill(blip)).isEmpty();
      assertThatThrownBy(() -> blip.topic("results/t").publish(Message.of(RESULT)))
          .isInstanceOf(BlipException.StorageFull.class);
    }
    try (BlipMQ blip = BlipMQ.open(options)) {
      assertThat(blip.job("t", id).status().result().map(Message::text))
          .hasValue(RESULT.repeat(10));
      assertThat(blip.job("t", largeId).status().result().map(Message::text))
          .hasValue(RESULT.repeat(200));
    }
  }

  @Test
  void fullMemoryKeepsResultsWhileProducersRefillIt() throws InterruptedException {
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.inMemory().withMemoryLimitBytes(8 << 20));
        Consumer worker = blip.subscribe("t", GROUP)) {
      List<Job> jobs = fill(blip).subList(0, 100);
      assertThat(blip.admin().explain().findings().getFirst().why()).contains("Topic t holds");
      for (int i = 0; i < jobs.size(); i++) {
        finish(blip, worker, RESULT + i);
        fill(blip);
      }
      for (int i = 0; i < jobs.size(); i++) {
        assertThat(jobs.get(i).await(Duration.ZERO).result().map(Message::text))
            .hasValue(RESULT + i);
      }
    }
  }
}
