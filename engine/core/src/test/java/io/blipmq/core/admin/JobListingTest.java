package io.blipmq.core.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Confirmation;
import io.blipmq.api.JobId;
import io.blipmq.api.JobPage;
import io.blipmq.api.JobQuery;
import io.blipmq.api.ListedJob;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.status.TimeHistogram;
import io.blipmq.core.explain.GroupAttempts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The list of a group's jobs, and the times of its attempts. */
class JobListingTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");
  private static final long HOUR_MILLIS = 3_600_000;

  private Engine engine = Engine.journaled();
  private Engine.Reader worker = engine.reader("t", GROUP);

  private String enqueue(String text, long delayMillis) {
    Message job =
        Message.builder(text)
            .key(text)
            .delayMillis(delayMillis)
            .createdMillis(engine.broker.clock().millis())
            .build();
    Confirmation confirmed = engine.publish("t", job).confirmed();
    return JobId.of(job, confirmed.partition(), confirmed.offset()).text();
  }

  private String fail(String text, String error) {
    String id = enqueue(text, 0);
    var got = worker.poll(1).getFirst();
    worker.consumer.settle(
        got.cursor(), got.offset(), got.offset(), Disposition.retry(HOUR_MILLIS, error));
    engine.settle();
    return id;
  }

  private JobPage page(JobQuery query) {
    return engine.broker.admin().jobs("t", "g", query);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pagesOfAnySizeListEachJobOnce(boolean journaled) {
    engine = journaled ? Engine.journaled() : Engine.inMemory();
    worker = engine.reader("t", GROUP);
    List<String> expected = new ArrayList<>();
    for (String key : List.of("a", "b", "c")) {
      expected.add(fail(key, key.equals("a") ? "rare" : "usual") + " retrying");
    }
    expected.addFirst(enqueue("d", 0) + " running");
    worker.poll(1);
    enqueue("waiting", 0);
    expected.add(enqueue("e", HOUR_MILLIS) + " scheduled");
    expected.add(enqueue("f", HOUR_MILLIS) + " scheduled");

    for (int max = 1; max <= 7; max++) {
      List<ListedJob> all = new ArrayList<>();
      for (Optional<String> next = Optional.of(""); next.isPresent(); ) {
        JobPage page = page(JobQuery.all().withMax(max).withAfter(next.get()));
        assertThat(page.jobs()).hasSizeBetween(1, max);
        all.addAll(page.jobs());
        next = page.next();
      }
      assertThat(all).map(ListedJob::toString).isEqualTo(expected);
    }
    JobPage scheduled = page(JobQuery.all().withStatus("scheduled"));
    assertThat(scheduled.jobs()).map(job -> job.key().orElseThrow()).containsExactly("e", "f");
    assertThat(scheduled.errors()).containsExactly(Map.entry("usual", 2), Map.entry("rare", 1));
    assertThat(scheduled.errorsSampled()).isFalse();
  }

  @Test
  void scheduledJobsOfManyTopicsAreListedInOrderAmongThoseOfOtherGroups() {
    engine = Engine.inMemory();
    engine.reader("jobs/+", GROUP);
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < 5_000; i++) {
      // Runs of equal due times cross the ends of the slices in which the index is read.
      boolean ours = i % 512 == 0 || i % 512 == 511;
      Message job = Message.builder("").key("k" + i).delayMillis(HOUR_MILLIS + i / 700).build();
      engine.publish(ours ? "jobs/" + i % 7 : "other", job).confirmed();
      if (ours) {
        expected.add("k" + i);
      }
    }
    List<String> listed = new ArrayList<>();
    for (Optional<String> next = Optional.of(""); next.isPresent(); ) {
      JobPage page =
          engine
              .broker
              .admin()
              .jobs("jobs/+", "g", JobQuery.all().withMax(6).withAfter(next.get()));
      page.jobs().forEach(job -> listed.add(job.key().orElseThrow()));
      next = page.next();
    }
    assertThat(listed).isEqualTo(expected);
  }

  @Test
  void retriesAreListedAfterARestartWithoutWorkers() {
    String id = fail("a", "down");
    engine = engine.restart();

    JobPage page = page(JobQuery.all());
    assertThat(page.jobs()).map(ListedJob::id).containsExactly(id);
    assertThat(page.errors()).containsExactly(Map.entry("down", 1));
  }

  @Test
  void theSampleOfErrorsCoversOldAndNewRetries() {
    for (int i = 0; i < 400; i++) {
      fail("k" + i, i < 100 ? "old" : "new");
    }

    JobPage page = page(JobQuery.all());
    assertThat(page.errorsSampled()).isTrue();
    assertThat(page.errors()).containsExactly(Map.entry("new", 75), Map.entry("old", 25));
  }

  @Test
  void theWaitTimeLeavesOutTheDelayAndLaterAttempts() {
    enqueue("a", 5_000);
    engine.advance(Duration.ofSeconds(7));
    var got = worker.poll(1).getFirst();
    engine.advance(Duration.ofSeconds(3));
    worker.consumer.settle(got.cursor(), got.offset(), got.offset(), Disposition.retry(0, ""));
    got = worker.poll(1).getFirst();
    engine.advance(Duration.ofSeconds(1));
    worker.ack(got);

    GroupAttempts attempts = engine.broker.admin().groupAttempts("t", "g");
    assertThat(attempts.waits().count()).isEqualTo(1);
    assertThat(attempts.waits().sumSeconds()).isEqualTo(2);
    assertThat(attempts.runs().count()).isEqualTo(2);
    assertThat(attempts.runs().sumSeconds()).isEqualTo(4);
  }

  @Test
  void aBurstIsSampledAndTheNextSlowJobIsMeasured() {
    worker.consumer.addCredit(1_600, 0);
    for (int i = 0; i < 1_600; i++) {
      engine.publish("t", Message.of("quick"));
      worker.ack(worker.poll(1).getFirst());
    }
    engine.advance(Duration.ofSeconds(1));
    enqueue("slow", 0);
    var got = worker.poll(1).getFirst();
    engine.advance(Duration.ofSeconds(9));
    worker.ack(got);

    TimeHistogram runs = engine.broker.admin().groupAttempts("t", "g").runs();
    assertThat(runs.count()).isEqualTo(1_000 + 509 + 1);
    assertThat(runs.sumSeconds()).isEqualTo(9);
  }

  @Test
  void aLongKeyOrNameIsNotCutWithinACharacter() {
    enqueue("k".repeat(255) + "😀", 0);
    worker.consumer.workerName("w".repeat(254) + "😀");
    assertThat(worker.poll()).hasSize(1);

    ListedJob job = page(JobQuery.all()).jobs().getFirst();
    assertThat(job.key()).hasValue("k".repeat(255) + "…");
    assertThat(job.worker()).hasValue("w".repeat(254));
  }
}
