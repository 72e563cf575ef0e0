package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.attempt.AttemptStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Workers that send single requests, as over HTTP, to a broker whose backlog is on disk. */
final class FetchTest extends BacklogFixture {
  private static final int BACKLOG = 2_500;
  private static final Disposition ACK = Disposition.ACCEPT;
  private static final Disposition EXTEND = new Disposition.Extend(Optional.empty());

  private Receipts receipts = new Receipts(1_000);
  private SubscribeOptions options = SubscribeOptions.group("g");

  private record Job(String topic, int number, int attempt, Receipt receipt) {}

  private BrokerAccess access() {
    return engine.broker.access(LocalCaller.BROKER);
  }

  private void createGroup(GroupSettings settings) {
    engine.reader("t/+", options).close();
    engine.broker.admin().alterGroup("t/+", "g", settings);
  }

  /** Like a long poll, it takes again only when it is signalled. */
  private List<Job> receive(int max) {
    AtomicBoolean signalled = new AtomicBoolean(true);
    Fetch fetch = access().fetch(receipts, "t/+", options, "", () -> signalled.set(true));
    List<Job> jobs = new ArrayList<>();
    while (jobs.isEmpty() && signalled.getAndSet(false)) {
      fetch.take(
          max,
          lease ->
              jobs.add(
                  new Job(
                      lease.topic(), (int) lease.offset(), lease.attempt(), fetch.receipt(lease))));
      engine.settle();
    }
    fetch.end(true);
    return jobs;
  }

  /** Returns whether the verdict was applied. */
  private boolean send(Disposition verdict, Job job) {
    CompletableFuture<Receipts.Result> outcome =
        access().settle(receipts, "t/+", List.of(job.receipt()), verdict);
    engine.settle();
    return outcome.resultNow().unknown().isEmpty();
  }

  private List<Job> work(int count) {
    List<Job> done = new ArrayList<>();
    while (done.size() < count) {
      Job job = receive(1).getFirst();
      assertThat(send(ACK, job)).isTrue();
      done.add(job);
    }
    return done;
  }

  private void restart() {
    engine.settle();
    engine = Engine.on(engine.config, log().crash(0), engine.time);
    receipts = new Receipts(1_000);
  }

  @Test
  void aRequestTellsWhatIsLeftOfEachTtl() {
    Fetch fetch = access().fetch(receipts, "t/+", options, "", () -> {});
    engine.advance(Duration.ofSeconds(2));
    engine.publish("t/a", Message.of("lasting"));
    engine.publish("t/a", Message.builder("brief").ttlMillis(5_000).build());
    engine.settle();
    engine.advance(Duration.ofSeconds(1));

    assertThat(fetch.take(2, lease -> true)).isEqualTo(2);
    assertThat(fetch.expiring()).extracting(fetch::millisToExpiry).containsExactly(4_000L);
    engine.advance(Duration.ofSeconds(5));
    assertThat(fetch.expiring()).extracting(fetch::millisToExpiry).containsExactly(0L);
  }

  @Test
  void anUrgentBacklogOnDiskComesBeforeNormalJobsInMemory() {
    createGroup(GroupSettings.unchanged());
    publish("t/urgent", 0, BACKLOG);
    publish("t/normal", 0, 20);
    options = options.withPriority("t/urgent");

    assertThat(work(BACKLOG)).extracting(Job::topic).containsOnly("t/urgent");
    assertThat(log().reads()).as("pages, which stay between requests").isBetween(1, BACKLOG / 10);
  }

  @Test
  void anUrgentRetryThatIsReadAgainComesBeforeNormalJobs() {
    createGroup(GroupSettings.unchanged());
    publish("t/urgent", 0, BACKLOG);
    options = options.withPriority("t/urgent");
    assertThat(send(new Disposition.Retry(60_000, ""), receive(1).getFirst())).isTrue();
    work(BACKLOG - 1);
    publish("t/normal", 0, 1);
    engine.time.advance(Duration.ofMinutes(1));
    engine.broker.runTimers();
    assertThat(receive(1)).extracting(Job::topic).containsExactly("t/urgent");
  }

  @Test
  void aTopicOnDiskTakesTurnsWithOneInMemory() {
    createGroup(GroupSettings.unchanged());
    publish("t/old", 0, BACKLOG);
    publish("t/new", 0, 100);

    assertThat(work(100).stream().filter(job -> job.topic().equals("t/old")).count())
        .isBetween(40L, 60L);
    assertThat(log().reads()).isPositive();
  }

  @Test
  void pagesGoAWhileAfterTheLastRequest() {
    createGroup(GroupSettings.unchanged());
    publish("t/a", 0, BACKLOG);
    work(1);
    assertThat(engine.services().pages().usedBytes()).isPositive();
    engine.advance(Duration.ofSeconds(30));
    assertThat(engine.services().pages().usedBytes()).isZero();
  }

  @Test
  void eachKeyRunsOnOneWorkerAtATimeAndInOrder() {
    createGroup(GroupSettings.unchanged());
    for (int i = 0; i < BACKLOG; i++) {
      engine.publish("t/a", Message.builder(text(i)).key("k" + i % 3).build());
    }
    Map<Integer, Integer> next = new HashMap<>(Map.of(0, 0, 1, 1, 2, 2));
    for (int round = 0; round < 200; round++) {
      List<Job> running = new ArrayList<>();
      for (int worker = 0; worker < (round % 50 == 0 ? 4 : 3); worker++) {
        running.addAll(receive(1));
      }
      assertThat(running)
          .extracting(Job::number)
          .containsExactlyInAnyOrderElementsOf(next.values());
      running.forEach(job -> send(ACK, job));
      next.replaceAll((key, number) -> number + 3);
    }
    assertThat(log().reads()).isPositive();
  }

  @Test
  void aJobFromDiskReturnsAtItsDeadlineUnlessItIsExtended() {
    createGroup(GroupSettings.unchanged());
    publish("t/a", 0, BACKLOG);
    Job extended = receive(1).getFirst();
    Job silent = receive(1).getFirst();
    engine.advance(Duration.ofSeconds(29));
    send(EXTEND, extended);
    engine.advance(Duration.ofSeconds(1));
    engine.advance(Duration.ofSeconds(1));

    assertThat(receive(2)).extracting(Job::number).containsExactly(1, 2);
    assertThat(send(ACK, silent)).isFalse();
    assertThat(send(ACK, extended)).isTrue();
  }

  @Test
  void afterARestartReceiptsSettleAndExtendJobsOnDisk() {
    createGroup(GroupSettings.unchanged());
    publish("t/a", 0, BACKLOG);
    List<Job> jobs = receive(5);
    restart();

    assertThat(send(ACK, jobs.get(1))).isTrue();
    assertThat(send(ACK, jobs.get(1))).isFalse();
    assertThat(send(EXTEND, jobs.get(2))).isTrue();
    assertThat(send(new Disposition.Reject("bad"), jobs.get(3))).isTrue();
    assertThat(receive(3)).extracting(Job::number).containsExactly(0, 4, 5);
    assertThat(send(ACK, jobs.get(0))).as("another worker has it").isFalse();
    assertThat(send(ACK, jobs.get(2))).isTrue();
    assertThat(log().reads()).isPositive();
  }

  @Test
  void aReceiptDoesNotSettleAnotherMessageAtItsOffset() {
    createGroup(GroupSettings.unchanged());
    publish("t/a", 0, 1);
    work(1);
    MemoryLog beforeTheLoss = log().crash(0);
    publishAt(engine.time.wall());
    Job lost = receive(1).getFirst();

    engine = Engine.on(engine.config, beforeTheLoss, engine.time);
    receipts = new Receipts(1_000);
    engine.advance(Duration.ofSeconds(1));
    publishAt(engine.time.wall());

    assertThat(send(ACK, lost)).isFalse();
    assertThat(receive(1)).extracting(Job::number).containsExactly(lost.number());
  }

  /** Otherwise the message has the machine's time, which need not move during a test. */
  private void publishAt(Instant created) {
    engine.publish("t/a", Message.builder(text(1)).createdMillis(created.toEpochMilli()).build());
  }

  @Test
  void keptLeasesOutlastRestartsWhileOtherJobsFlow() {
    createGroup(GroupSettings.unchanged().withKeepLeases(true));
    publish("t/a", 0, BACKLOG);
    Job finished = receive(1).getFirst();
    Job silent = receive(1).getFirst();
    Job slow = receive(1).getFirst();
    send(new Disposition.Extend(Optional.of(Duration.ofHours(1))), slow);
    engine.advance(Duration.ofSeconds(20));
    restart();
    restart();

    assertThat(work(2)).extracting(Job::number).containsExactly(3, 4);
    engine.advance(Duration.ofSeconds(29));
    assertThat(send(ACK, finished)).isTrue();
    assertThat(work(1)).extracting(Job::number).containsExactly(5);

    engine.advance(Duration.ofSeconds(1));
    engine.advance(Duration.ofSeconds(1));
    assertThat(work(2))
        .extracting(job -> job.number() + "/" + job.attempt())
        .containsExactly(silent.number() + "/2", "6/1");
    assertThat(send(ACK, slow)).isTrue();
    assertThat(engine.broker.table(AttemptStore.TABLE).entries()).isEmpty();
  }

  @Test
  void aKeptLeaseHoldsItsKeyBack() {
    createGroup(GroupSettings.unchanged().withKeepLeases(true));
    engine.publish("t/a", Engine.keyed("k", "1"), Engine.keyed("k", "2"), Engine.keyed("x", "3"));
    Job first = receive(1).getFirst();
    restart();

    assertThat(receive(9)).extracting(Job::number).containsExactly(2);
    send(ACK, first);
    assertThat(receive(9)).extracting(Job::number).containsExactly(1);
  }
}
