package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.blipmq.api.Explanation;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.access.Fetch;
import io.blipmq.core.access.Receipt;
import io.blipmq.core.access.Receipts;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.explain.GroupAttempts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers of a job queue that send requests, and that fail, die, hang or repeat themselves. */
final class FailingWorkersTest {
  private static final SubscribeOptions JOBS = SubscribeOptions.group("g").forJobs();
  private static final Disposition ACK = Disposition.ACCEPT;
  private static final Disposition FAIL = new Disposition.Retry(600_000, "boom");
  private static final Disposition KEEP = new Disposition.Extend(Optional.of(Duration.ofDays(1)));

  private Engine engine = Engine.journaled();
  private Receipts receipts = new Receipts(1_000);
  private String pattern = "t";
  private int signals;

  private record Job(String text, int attempt, Receipt receipt) {}

  private Fetch request(String worker) {
    return engine
        .broker
        .access(LocalCaller.BROKER)
        .fetch(receipts, pattern, JOBS, worker, () -> signals++);
  }

  private List<Job> take(Fetch fetch, int max) {
    List<Job> jobs = new ArrayList<>();
    fetch.take(
        max,
        lease -> jobs.add(new Job(lease.message().text(), lease.attempt(), fetch.receipt(lease))));
    engine.settle();
    return jobs;
  }

  private List<Job> receive(String worker, int max) {
    Fetch fetch = request(worker);
    List<Job> jobs = take(fetch, max);
    fetch.end(true);
    return jobs;
  }

  private List<String> texts(String worker, int max) {
    return receive(worker, max).stream().map(Job::text).toList();
  }

  /** Returns to how many of the jobs the verdict was applied. */
  private int send(Disposition verdict, List<Job> jobs) {
    var outcome =
        engine
            .broker
            .access(LocalCaller.BROKER)
            .settle(receipts, pattern, jobs.stream().map(Job::receipt).toList(), verdict);
    engine.settle();
    return jobs.size() - outcome.resultNow().unknown().size();
  }

  private void publish(String... texts) {
    List.of(texts).forEach(text -> engine.publish("t", text));
  }

  private void kill() {
    engine = Engine.on(engine.config, Objects.requireNonNull(engine.log).crash(0), engine.time);
    receipts = new Receipts(1_000);
  }

  private void loseWorkers(int count) {
    for (int i = 0; i < count; i++) {
      assertThat(receive("lost", 9)).isNotEmpty();
      engine.advance(Duration.ofSeconds(31));
    }
  }

  private List<Job> startLongJob(String worker) {
    publish("long");
    List<Job> jobs = receive(worker, 1);
    assertThat(send(KEEP, jobs)).isOne();
    return jobs;
  }

  private String cause() {
    return engine.broker.admin().explain("t", "g").findings().getFirst().code();
  }

  private List<String> problems() {
    return engine.broker.admin().explain().findings().stream()
        .map(Explanation.Finding::code)
        .toList();
  }

  @Test
  void aRestartRevivesNoLeaseThatWasGivenBack() {
    publish("released");
    List<Job> released = receive("a", 1);
    engine.publish("t", Engine.keyed("k", "first"), Engine.keyed("k", "second"));
    send(new Disposition.Retry(0, ""), receive("a", 2).subList(0, 1));
    send(Disposition.RELEASE, released);
    kill();
    assertThat(receive("b", 9))
        .extracting(job -> job.text() + job.attempt())
        .containsExactly("released1", "first2", "second2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestartRevivesNoUsedReceipt(boolean keepsLeases) {
    request("a").end(true);
    engine
        .broker
        .admin()
        .alterGroup("t", "g", GroupSettings.unchanged().withKeepLeases(keepsLeases));
    publish("job");
    List<Job> first = receive("a", 1);
    send(new Disposition.Retry(0, ""), first);
    List<Job> second = receive("a", 1);
    send(FAIL, second);
    kill();
    assertThat(send(FAIL, first) + send(FAIL, second)).isZero();

    engine.advance(Duration.ofMinutes(10));
    List<Job> third = receive("a", 1);
    assertThat(third).extracting(Job::attempt).containsExactly(3);
    kill();
    assertThat(send(ACK, second)).isZero();
    assertThat(send(ACK, third)).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aUsedReceiptDoesNotSettleAReplayedJob(boolean killFirst) {
    publish("job");
    List<Job> first = receive("a", 1);
    assertThat(send(ACK, first)).isOne();
    if (killFirst) {
      kill();
    }
    engine.broker.admin().seek("t", "g", new StartPosition.Earliest());
    engine.settle();
    if (!killFirst) {
      kill();
    }
    assertThat(send(ACK, first)).isZero();
    List<Job> again = receive("a", 1);
    kill();
    assertThat(send(ACK, again)).isOne();
  }

  @Test
  void aMissedDeadlineDoesNotMakeUsedReceiptsValid() {
    publish("job");
    loseWorkers(1);
    List<Job> first = receive("a", 1);
    send(new Disposition.Retry(0, ""), first);
    send(FAIL, receive("a", 1));
    kill();
    assertThat(send(FAIL, first)).isZero();
  }

  @Test
  void aLeaseThatExpiresBeforeAnyWorkerReturnsIsNotRenewedByTheNextRestart() {
    publish("job");
    assertThat(receive("lost", 1)).hasSize(1);
    kill();
    engine.advance(Duration.ofSeconds(31));
    kill();
    assertThat(receive("a", 1)).extracting(Job::attempt).containsExactly(2);
  }

  @Test
  void aRunningJobOutlivesItsTtlThroughARestart() {
    engine.publish(
        "t",
        Message.builder("job")
            .createdMillis(engine.broker.clock().millis())
            .ttlMillis(1_000)
            .build());
    List<Job> running = receive("a", 1);
    kill();
    engine.advance(Duration.ofSeconds(5));
    assertThat(engine.reader("t", SubscribeOptions.group("g")).poll()).isEmpty();
    assertThat(send(ACK, running)).isOne();
  }

  @Test
  void afterTwoDeploymentsOneWorkerFillsItsSlotsWithinSeconds() {
    publish("a", "b", "c");
    loseWorkers(2);
    publish("new");
    assertThat(texts("third", 4)).containsExactly("a");
    for (String next : List.of("b", "c", "new")) {
      Fetch waiting = request("third");
      assertThat(take(waiting, 4)).isEmpty();
      int before = signals;
      engine.advance(Duration.ofSeconds(3));
      assertThat(signals).isGreaterThan(before);
      assertThat(take(waiting, 4)).extracting(Job::text).containsExactly(next);
      waiting.end(true);
    }
  }

  @Test
  void aJobThatKillsSlowlyIsBuriedAndItsNeighborIsNot() {
    publish("poison", "innocent");
    request("a").end(true);
    engine.broker.admin().alterGroup("t", "g", GroupSettings.unchanged().withMaxLostWorkers(1));
    loseWorkers(2);
    assertThat(texts("third", 4)).containsExactly("poison");
    engine.advance(Duration.ofSeconds(3));
    assertThat(texts("third", 4)).containsExactly("innocent");
    engine.advance(Duration.ofSeconds(31));
    assertThat(engine.broker.pendingDeadLetters("t", "g")).isZero();

    assertThat(texts("fourth", 4)).containsExactly("poison");
    engine.advance(Duration.ofSeconds(20));
    assertThat(texts("fourth", 4)).isEmpty();

    engine.advance(Duration.ofSeconds(11));
    assertThat(engine.broker.pendingDeadLetters("t", "g")).isOne();
    assertThat(texts("fifth", 4)).containsExactly("innocent");
  }

  @Test
  void oneWorkerAtATimeWaitsForASuspectWhileOtherKeysOvertakeIt() {
    startLongJob("a");
    List<Job> ofB = startLongJob("b");
    engine.publish("t", Engine.keyed("k", "suspect"));
    loseWorkers(3);
    engine.publish("t", Engine.keyed("k", "behind"));
    publish("x", "y", "z");
    assertThat(texts("a", 1)).isEmpty();
    List<Job> overtaking = receive("b", 1);
    assertThat(overtaking).extracting(Job::text).containsExactly("x");
    send(ACK, overtaking);

    engine.advance(Duration.ofSeconds(30));
    Fetch relieving = request("b");
    assertThat(take(relieving, 9)).isEmpty();
    assertThat(texts("a", 1)).containsExactly("y");
    int before = signals;
    send(ACK, ofB);
    assertThat(signals).isGreaterThan(before);
    assertThat(take(relieving, 9)).extracting(Job::text).containsExactly("suspect");
  }

  @Test
  void explainNamesASuspectThatRunsAlone() {
    publish("a", "b");
    loseWorkers(3);
    publish("new");
    send(ACK, receive("only", 4));
    assertThat(texts("only", 4)).containsExactly("b");
    assertThat(cause()).isEqualTo("group-isolating");
  }

  @Test
  void aQueueInWhichEveryJobFailsIsAProblemUntilJobsSucceed() {
    publish(Collections.nCopies(100, "job").toArray(String[]::new));
    send(FAIL, receive("a", 10));
    assertThat(cause()).isEqualTo("group-failing");
    assertThat(problems()).containsExactly("group-failing");
    send(ACK, receive("a", 10));
    assertThat(cause()).isEqualTo("group-moving");
    assertThat(engine.broker.explainer().attempts())
        .extracting(
            GroupAttempts::pattern,
            GroupAttempts::group,
            GroupAttempts::failed,
            GroupAttempts::succeeded)
        .containsExactly(tuple("t", "g", 10L, 10L));
    assertThat(problems()).isEmpty();
  }

  @Test
  void workersThatAskForNothingAfterAFailureAreReported() {
    publish("hangs", "waits", "waits too");
    send(FAIL, receive("a", 1));
    engine.advance(Duration.ofSeconds(10));
    assertThat(problems()).containsExactly("group-workers-silent");
    send(ACK, receive("b", 1));
    engine.advance(Duration.ofSeconds(10));
    assertThat(problems()).isEmpty();
  }

  @Test
  void explainNamesTheBusyKeyAndThenTheRetry() {
    engine.publish("t", Collections.nCopies(9, Engine.keyed("k", "job")).toArray(Message[]::new));
    List<Job> first = receive("a", 1);
    assertThat(receive("b", 1)).isEmpty();
    assertThat(cause()).isEqualTo("group-waiting-for-keys");
    send(FAIL, first);
    assertThat(cause()).isEqualTo("group-retrying");
  }

  @Test
  void withoutAJournalExplainNamesTheLimitBehindKeys() {
    engine = Engine.inMemory();
    engine.reader("t", JOBS.withCapacity(10_000));
    for (int i = 0; i < 4_200; i++) {
      engine.publish("t", Engine.keyed("k", "job"));
    }
    send(FAIL, receive("a", 1));
    assertThat(receive("a", 1)).isEmpty();
    assertThat(problems()).contains("group-key-limit");
  }

  @Test
  void aTopicDoesNotKeepItsTurnForASuspectThatWaitsApart() {
    pattern = "t/+";
    engine.publish("t/busy", "first");
    send(new Disposition.Retry(100_000, "boom"), receive("worker", 1));
    engine.publish("t/busy", "suspect");
    loseWorkers(2);
    engine.advance(Duration.ofMinutes(1));
    engine.publish("t/busy", "later");
    engine.publish("t/quiet", "quiet");

    List<String> texts = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      List<Job> jobs = receive("worker", 9);
      send(ACK, jobs);
      jobs.forEach(job -> texts.add(job.text()));
    }
    assertThat(texts).containsExactly("first", "suspect", "quiet", "later");
  }
}
