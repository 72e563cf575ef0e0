package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Admin;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.Message;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.gateway.connection.config.MqttConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Opens a sample journal with the tables {@code delayed/purged} and {@code jobs/named}, as {@link
 * StoredStateIT} does for the earlier ones. The text file beside it holds the time of the kill, and
 * the ids of a purged and of a canceled job.
 */
final class StoredJobEntriesIT {
  private static final Path FOLDER = Path.of("src/test/resources/stored-state-2");
  private static final Path ANSWERS = Path.of(FOLDER + ".txt");

  @Test
  void purgedAndCanceledJobsAreRemembered(@TempDir Path temp)
      throws IOException, InterruptedException {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(FOLDER)) {
      write(temp.resolve("written"));
    }
    List<String> answers = Files.readAllLines(ANSWERS);
    SampleBroker.copySegments(FOLDER, temp.resolve("copy"));
    Instant start = Instant.parse(answers.getFirst()).plusSeconds(600);
    try (var sample = new SampleBroker(temp.resolve("copy"), start, MqttConfig.defaults())) {
      Admin admin = sample.broker.admin(LocalCaller.BROKER);
      assertThat(admin.jobStatus("jobs", answers.get(1), "").state()).isEqualTo(State.DONE);
      assertThat(admin.newestJob("jobs", "customer")).as("the invoice is older").isEmpty();
      assertThat(admin.jobStatus("jobs", answers.get(2), "").state()).isEqualTo(State.DROPPED);
    }
  }

  /** This sample's text file holds the time of the kill, and the job's id. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aPurgedResentJobIsRemembered(int number, @TempDir Path temp)
      throws IOException, InterruptedException {
    Path folder = Path.of("src/test/resources/stored-purged-copy-" + number);
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(folder)) {
      writeResent(temp.resolve("written"), folder);
    }
    List<String> answers = Files.readAllLines(Path.of(folder + ".txt"));
    SampleBroker.copySegments(folder, temp.resolve("copy"));
    Instant start = Instant.parse(answers.getFirst()).plusSeconds(600);

    try (var sample = new SampleBroker(temp.resolve("copy"), start, MqttConfig.defaults())) {
      assertThat(
              sample.broker.admin(LocalCaller.BROKER).jobStatus("jobs", answers.get(1), "").state())
          .isEqualTo(State.DROPPED);
    }
  }

  private static void writeResent(Path scratch, Path folder)
      throws IOException, InterruptedException {
    try (var sample = new SampleBroker(scratch, Instant.now(), MqttConfig.defaults())) {
      String id = enqueue(sample, Message.builder("fails"));
      JsonNode got = sample.http.call(200, "POST", "topics/jobs/receive?group=workers&wait=5s", "");
      String receipt = got.findValuesAsString("receipt").getFirst();
      sample.http.call(
          200,
          "POST",
          "topics/jobs/nack",
          "{\"dead_letter\":true,\"receipts\":[\"" + receipt + "\"]}");
      sample.broker.admin(LocalCaller.BROKER).resendDeadLetters("jobs", "workers");
      sample.broker.admin(LocalCaller.BROKER).purge("jobs", List.of());
      SampleBroker.copySegments(scratch, folder);
      Files.write(Path.of(folder + ".txt"), List.of(sample.now().toString(), id));
    }
  }

  private static void write(Path scratch) throws IOException, InterruptedException {
    try (var sample = new SampleBroker(scratch, Instant.now(), MqttConfig.defaults())) {
      Admin admin = sample.broker.admin(LocalCaller.BROKER);
      sample.http.call(204, "PUT", "topics/jobs/groups/workers", "{}");
      String purged = enqueue(sample, Message.builder("done").delayMillis(1));
      JsonNode got = sample.http.call(200, "POST", "topics/jobs/receive?group=workers&wait=5s", "");
      String receipt = got.findValuesAsString("receipt").getFirst();
      sample.http.call(200, "POST", "topics/jobs/ack", "{\"receipts\":[\"" + receipt + "\"]}");
      admin.purge("jobs", List.of());

      enqueue(sample, Message.builder("invoice").key("customer"));
      enqueue(sample, Message.builder("reminder").key("customer").delayMillis(3_600_000));
      String canceled = admin.newestJob("jobs", "customer").orElseThrow();
      admin.cancelJob("jobs", canceled, "");
      SampleBroker.copySegments(scratch, FOLDER);
      Files.write(ANSWERS, List.of(sample.now().toString(), purged, canceled));
    }
  }

  private static String enqueue(SampleBroker sample, Message.Builder job) {
    Message message = job.createdMillis(sample.now().toEpochMilli()).build();
    var stored = new CompletableFuture<Long>();
    sample
        .broker
        .topic("jobs")
        .publish(
            Publication.of(List.of(message)),
            new PublishListener() {
              @Override
              public void confirmed(int partition, long offset, int count, Durability durability) {
                stored.complete(offset);
              }

              @Override
              public void refused(ErrorCode code, String text) {
                stored.completeExceptionally(new AssertionError(text));
              }
            });
    return JobId.of(message, 0, stored.join()).text();
  }
}
