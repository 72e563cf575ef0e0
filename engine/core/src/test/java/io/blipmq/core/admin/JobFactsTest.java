package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.KeptResults;
import io.blipmq.api.Message;
import io.blipmq.api.Requester;
import io.blipmq.api.Schedule;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicSettings;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.JobsFixture;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.WaitingMessages;
import io.blipmq.core.port.LogRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A job's id names one job, and its status says what happened to that job. */
class JobFactsTest extends JobsFixture {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAcknowledgedJobsAreDone(boolean journaled) {
    engine = journaled ? Engine.journaled() : Engine.inMemory();
    worker = engine.reader("t", GROUP);
    String running = enqueue(job("running"));
    String purged = enqueue(job("purged"));
    Got held = take();
    purge();
    worker.ack(held);
    String done = enqueue(job("done"));
    worker.ack(take());
    String dead = enqueue(job("dead"));
    reject(take());
    run(() -> engine.broker.admin().delete("$dlq/t/g"));
    String abandoned = enqueue(job("abandoned"));
    take();
    String skipped = enqueue(job("skipped"));
    seek(new StartPosition.Latest());
    String waiting = enqueue(job("waiting"));
    String removed = enqueue(job("removed"));
    new WaitingMessages(worker.consumer.subscription())
        .discardWaiting(engine.broker.topic("t").partitions().getFirst(), 7, 8);
    engine.settle();
    for (int run = 0; run < 2; run++) {
      assertThat(states(running, done, dead, waiting))
          .containsExactly(State.DONE, State.DONE, State.DEAD, State.WAITING);
      assertThat(states(purged, abandoned, skipped, removed)).containsOnly(State.DROPPED);
      engine = journaled ? engine.restart() : engine;
    }
  }

  @Test
  void aFilteredJobIsDroppedUntilASeekBringsItBack() {
    useFilter("key == 'eu'");
    String us = enqueue(job("us").key("us"));
    String eu = enqueue(job("eu").key("eu"));
    worker.ack(take());
    engine = engine.restart();
    useFilter("key == 'us'");
    worker = engine.reader("t", GROUP);
    assertThat(states(us, eu)).containsExactly(State.DROPPED, State.DONE);
    seek(new StartPosition.Earliest());
    worker.ack(take());
    engine = engine.restart();
    assertThat(states(us)).containsExactly(State.DONE);
  }

  @Test
  void explainDoesNotBlameTheRateLimitForFilteredJobs() {
    useFilter("key == 'eu'");
    GroupSettings limit = GroupSettings.unchanged().withRateLimit(1, Duration.ofSeconds(10));
    run(() -> engine.broker.admin().alterGroup("t", "g", limit));
    enqueue(job("first").key("eu"));
    worker.ack(take());
    enqueue(job("filtered").key("us"));
    assertThat(engine.broker.admin().explain("t", "g").findings().getFirst().code())
        .isEqualTo("group-up-to-date");
    enqueue(job("second").key("eu"));
    assertThat(engine.broker.admin().explain("t", "g").findings().getFirst().code())
        .isEqualTo("group-rate-limit");
  }

  @Test
  void jobsThatEndedUnderAnEarlierReleaseKeepTheirStatus() {
    String done = enqueue(job("done"));
    String dead = enqueue(job("dead"));
    worker.ack(take());
    reject(take());
    engine =
        Engine.on(
            new MemoryLog(
                Objects.requireNonNull(engine.log).records().stream()
                    .map(record ->
                        record instanceof LogRecord.Settle settle ? settle.with(null) : record)
                    .toList()));
    assertThat(states(done, dead)).containsExactly(State.DONE, State.DEAD);
  }

  @Test
  void jobsWithOneDeduplicationIdKeepTheirOwnResults() {
    String first = enqueue(job("first").dedupId("report").keepResult());
    engine.advance(Duration.ofSeconds(1));
    String duplicate = enqueue(job("duplicate").dedupId("report").keepResult());
    String withoutResult = enqueue(job("duplicate").dedupId("report"));
    engine.advance(engine.config.dedupWindow().multipliedBy(2));
    String second = enqueue(job("second").dedupId("report").keepResult());
    worker.poll().reversed().forEach(this::finish);
    assertThat(results(first, duplicate, withoutResult, second))
        .containsExactly("first", "first", "first", "second");
    purge();
    assertThat(results(first, duplicate, second)).containsExactly("first", "first", "second");
  }

  /** Returns a job as the Java client of 1.0.0 addresses it. */
  private Message released(String text, String dedupId) {
    UUID token = UUID.nameUUIDFromBytes(dedupId.getBytes(StandardCharsets.UTF_8));
    ByteBuffer bytes =
        ByteBuffer.allocate(16)
            .putLong(token.getMostSignificantBits())
            .putLong(token.getLeastSignificantBits());
    return job(text)
        .dedupId(dedupId)
        .keepResult()
        .header(Requester.CORRELATION_DATA, Base64.getEncoder().encodeToString(bytes.array()))
        .build();
  }

  @Test
  void releasedClientsComputeTheSameIdsAndGetTheirResults() {
    for (int i = 0; i < 200; i++) {
      Message old = released("a", "id " + i);
      assertThat(JobId.fingerprint(KeptResults.addressed("t", old)))
          .isEqualTo(JobId.fingerprint(old));
    }
    String first = publish(released("first", "report"));
    finish(take());
    engine.advance(engine.config.dedupWindow().multipliedBy(2));
    String second = publish(released("second", "report"));
    finish(take());
    assertThat(results(first, second)).containsExactly("first", "second");
  }

  @Test
  void equalDelayedJobsKeepTheirOwnIdsThroughResends() {
    String soon = enqueue(job("same").delay(Duration.ofSeconds(1)));
    String later = enqueue(job("same").delay(Duration.ofDays(1)));
    engine.advance(Duration.ofSeconds(2));
    for (int i = 0; i < 3; i++) {
      Got got = take();
      assertThat(id(got)).isEqualTo(soon);
      assertThat(states(soon, later)).containsExactly(State.RUNNING, State.SCHEDULED);
      reject(got);
      assertThat(states(soon)).containsExactly(State.DEAD);
      run(() -> engine.broker.admin().resendDeadLetters("t", "g"));
    }
    Got last = take();
    worker.ack(last);
    String child = enqueue(job("child").headers(last.message().headers()));
    assertThat(states(soon, child)).containsExactly(State.DONE, State.WAITING);
  }

  @Test
  void aPlainIdNamesNeitherADelayedJobNorOneWithAResult() {
    engine.advance(Duration.ofSeconds(1));
    Message lost = job("lost").build();
    enqueue(job("kept").keepResult());
    enqueue(job("delayed").createdMillis(lost.createdMillis()).delay(Duration.ofSeconds(1)));
    engine.advance(Duration.ofSeconds(2));
    assertThat(states(JobId.of(lost, 0, 0).text(), JobId.of(lost, 0, 1).text()))
        .containsOnly(State.UNKNOWN);
    assertThat(states("0:0", "0:1")).containsOnly(State.WAITING);
  }

  @Test
  void theHeadersOfADelayedJobCanBePassedOn() {
    enqueue(job("a").delay(Duration.ofSeconds(1)));
    engine.advance(Duration.ofSeconds(2));
    Message child = job("child").headers(take().message().headers()).build();
    publish(child);
    publish(child);
    assertThat(worker.poll()).hasSize(2);
    assertThat(Schedule.of("s", "* * * * *", "t", child).message().headers().get(Message.DEDUP_ID))
        .isEmpty();
  }

  @Test
  void aResultIsFoundIfItLooksOlderThanItsJob() {
    String id =
        enqueue(
            job("a")
                .createdMillis(engine.broker.clock().millis() + Duration.ofDays(2).toMillis())
                .keepResult());
    finish(take());
    assertThat(results(id)).containsExactly("a");
  }

  @Test
  void anIdDoesNotNameTheJobOfAnotherPriority() {
    enqueue(job("normal").dedupId("blip-auto-1"));
    assertThat(states(JobId.of(job("urgent").dedupId("blip-auto-2").build(), 0, 0).text()))
        .containsExactly(State.UNKNOWN);
  }

  @Test
  void aJobOfADeletedTopicDoesNotTakeTheOutcomeOfItsSuccessor() {
    String old = enqueue(job("old"));
    run(() -> engine.broker.admin().delete("t"));
    engine.advance(Duration.ofSeconds(1));
    worker = engine.reader("t", GROUP);
    String done = enqueue(job("new"));
    worker.ack(take());
    purge();
    MemoryLog log = Objects.requireNonNull(engine.log);
    log.checkpointDue(true);
    for (int i = 0; i < 10; i++) {
      engine.advance(Duration.ofSeconds(1));
    }
    engine = Engine.on(log.crashAfterCheckpoint());
    assertThat(states(old, done)).containsExactly(State.UNKNOWN, State.DONE);
    Message beforeTheClockWentBack =
        job("old").createdMillis(engine.broker.clock().millis() + 86_400_000).build();
    assertThat(states(JobId.of(beforeTheClockWentBack, 0, 0).text()))
        .containsExactly(State.UNKNOWN);
  }

  @Test
  void aJobLostInAPowerCutDoesNotTakeTheOutcomeOfItsSuccessor() {
    long now = engine.broker.clock().millis();
    String synced = enqueue(job("synced").createdMillis(now + 1));
    worker.ack(take());
    var survivors = List.copyOf(Objects.requireNonNull(engine.log).records());
    String lost = enqueue(job("lost").createdMillis(now + 2));
    engine = Engine.on(new MemoryLog(survivors));
    worker = engine.reader("t", GROUP);
    String successor = enqueue(job("successor").createdMillis(now + 3));
    worker.ack(take());
    purge();
    assertThat(states(synced, lost, successor))
        .containsExactly(State.DONE, State.UNKNOWN, State.DONE);
    MemoryLog log = Objects.requireNonNull(engine.log);
    log.checkpointDue(true);
    for (int i = 0; i < 10; i++) {
      engine.advance(Duration.ofSeconds(1));
    }
    engine = Engine.on(log.crashAfterCheckpoint());
    assertThat(states(synced, lost, successor))
        .containsExactly(State.DONE, State.UNKNOWN, State.DONE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOlderDelayedJobDoesNotMakeALostJobDone(boolean stamped) {
    if (stamped) {
      run(() ->
          engine.broker.admin().alterTopic("t", TopicSettings.unchanged().withBrokerTimestamps()));
    }
    engine.advance(Duration.ofSeconds(1));
    long now = engine.broker.clock().millis();
    enqueue(job("synced"));
    enqueue(job("delayed").delay(Duration.ofSeconds(5)));
    var survivors = List.copyOf(Objects.requireNonNull(engine.log).records());
    String lostAtOnce = enqueue(job("lost").createdMillis(now));
    String lostLater = enqueue(job("lost").createdMillis(now + 1));
    engine = Engine.on(new MemoryLog(survivors));
    worker = engine.reader("t", GROUP);
    engine.advance(Duration.ofSeconds(10));
    String successor = enqueue(job("successor"));
    // Longer pauses make the first spans merge.
    for (int i = 0; i < 20; i++) {
      engine.advance(Duration.ofSeconds(20));
      enqueue(job("later"));
      worker.ackAll(worker.poll());
    }
    purge();
    assertThat(states(lostAtOnce, lostLater, successor))
        .containsExactly(State.UNKNOWN, State.UNKNOWN, State.DONE);
    engine = engine.restart();
    assertThat(states(lostAtOnce, lostLater)).containsOnly(State.UNKNOWN);
  }

  @Test
  void aJobOfADeletedTopicIsUnknownIfItsSuccessorLooksOlder() {
    engine.advance(Duration.ofSeconds(10));
    String old = enqueue(job("old"));
    run(() -> engine.broker.admin().delete("t"));
    worker = engine.reader("t", GROUP);
    String done = enqueue(job("new").createdMillis(engine.broker.clock().millis() - 5_000));
    worker.ack(take());
    purge();
    assertThat(states(old, done)).containsExactly(State.UNKNOWN, State.DONE);
  }

  @Test
  void brokerTimestampsDoNotConfuseTheJobsOfARecreatedTopic() {
    engine.advance(Duration.ofSeconds(1));
    String old = enqueue(job("old"));
    run(() -> engine.broker.admin().delete("t"));
    engine.advance(Duration.ofSeconds(10));
    worker = engine.reader("t", GROUP);
    run(() ->
        engine.broker.admin().alterTopic("t", TopicSettings.unchanged().withBrokerTimestamps()));
    String sent = enqueue(job("new").createdMillis(engine.broker.clock().millis() - 5_000));
    Got got = take();
    worker.ack(got);
    assertThat(states(old, sent, id(got))).containsExactly(State.UNKNOWN, State.DONE, State.DONE);
    engine = engine.restart();
    assertThat(states(sent, id(got))).containsOnly(State.DONE);
  }

  @Test
  void aDelayedJobIsRunningUntilItsWorkerAnswersEvenIfItIsPurged() {
    String id = enqueue(job("a").delay(Duration.ofSeconds(1)));
    engine.advance(Duration.ofSeconds(2));
    take();
    purge();
    assertThat(states(id)).containsExactly(State.RUNNING);
  }

  @Test
  void aDuplicateDoesNotLeadToTheNextJobWithItsDeduplicationId() {
    enqueue(job("first").dedupId("report"));
    engine.advance(engine.config.dedupWindow().minusSeconds(2));
    String duplicate = enqueue(job("first").dedupId("report"));
    purge();
    engine.advance(Duration.ofSeconds(4));
    enqueue(job("second").dedupId("report"));
    assertThat(states(duplicate)).containsExactly(State.UNKNOWN);
  }
}
