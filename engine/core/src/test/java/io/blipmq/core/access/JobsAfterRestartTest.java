package io.blipmq.core.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Cancellation;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.JobId;
import io.blipmq.api.JobStatus.State;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.admin.Administration;
import io.blipmq.core.admin.LocalCaller;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.JobControl;
import io.blipmq.core.delivery.RangeSettlement;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.Worker;
import io.blipmq.core.delivery.WorkerProcesses;
import io.blipmq.core.port.Outcome;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which receipts work after a restart, and what a cancellation knows about earlier deliveries. */
final class JobsAfterRestartTest extends BacklogFixture {
  private static final Disposition ACK = Disposition.ACCEPT;
  private static final Disposition RETRY = new Disposition.Retry(0, "");

  private Receipts receipts = new Receipts(100);

  @BeforeEach
  void createGroup() {
    admin().create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(5)));
    assertThat(receive()).isEmpty();
  }

  private Administration admin() {
    return engine.broker.admin();
  }

  private void keepLeases(boolean keep) {
    admin().alterGroup("t", "g", GroupSettings.unchanged().withKeepLeases(keep));
  }

  private void enqueue(String text) {
    engine.publish("t", Message.builder(text).key("k").createdMillis(1_000).build());
  }

  private List<Receipt> receive() {
    Fetch fetch =
        engine
            .broker
            .access(LocalCaller.BROKER)
            .fetch(receipts, "t", SubscribeOptions.group("g"), "", () -> {});
    List<Receipt> got = new ArrayList<>();
    for (int i = 0; i < 4 && got.isEmpty(); i++) {
      fetch.take(1, lease -> got.add(fetch.receipt(lease)));
      engine.settle();
    }
    fetch.end(true);
    return got;
  }

  private boolean send(Disposition verdict, Receipt receipt) {
    var outcome =
        engine.broker.access(LocalCaller.BROKER).settle(receipts, "t", List.of(receipt), verdict);
    engine.settle();
    return outcome.resultNow().unknown().isEmpty();
  }

  private void restartOn(MemoryLog log) {
    engine = Engine.on(engine.config, log, engine.time);
    receipts = new Receipts(100);
  }

  private void restart() {
    engine.settle();
    restartOn(log().crash(0));
  }

  private void restartFromCheckpoint() {
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(10));
    }
    restartOn(log().crashAfterCheckpoint());
  }

  private State state(String id) {
    return await(() -> admin().jobStatus("t", id, "g")).state();
  }

  private Cancellation cancel(String id) {
    return await(() -> admin().cancelJob("t", id, "g"));
  }

  /** Answers for the log while another thread waits for it. */
  private <T> T await(Supplier<T> call) {
    var done = CompletableFuture.supplyAsync(call);
    while (!done.isDone()) {
      engine.settle();
      Thread.onSpinWait();
    }
    return done.join();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theReceiptOfALostJobDoesNotSettleItsSuccessorOfTheSameMillisecond(boolean restartsAgain) {
    MemoryLog beforeTheLoss = log().crash(0);
    enqueue("lost");
    Receipt lost = receive().getFirst();
    restartOn(beforeTheLoss);
    enqueue(restartsAgain ? "successor" : "lost");
    if (restartsAgain) {
      restart();
    }

    assertThat(send(ACK, lost)).isFalse();
    assertThat(state("0:0")).isEqualTo(State.WAITING);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSeekEndsEarlierReceiptsForGood(boolean keepsLeases) {
    keepLeases(keepsLeases);
    enqueue("job");
    Receipt used = receive().getFirst();
    send(ACK, used);
    admin().seek("t", "g", new StartPosition.Earliest());
    restart();
    assertThat(send(ACK, used)).isFalse();
    restartFromCheckpoint();
    assertThat(send(ACK, used)).isFalse();

    Receipt replayed = receive().getFirst();
    restart();
    assertThat(send(ACK, replayed)).isTrue();
  }

  @Test
  void aSeekEndsAReceiptFromAfterASeekThatTheJournalLost() {
    enqueue("job");
    MemoryLog withoutSeek = log().crash(0);
    admin().seek("t", "g", new StartPosition.Earliest());
    Receipt receipt = receive().getFirst();
    restartOn(withoutSeek);

    admin().seek("t", "g", new StartPosition.Earliest());

    assertThat(send(ACK, receipt)).isFalse();
    assertThat(receive()).hasSize(1);
  }

  @Test
  void everyUsedReceiptStaysUsedInAGroupThatKeepsNoLeases() {
    enqueue("job");
    List<Receipt> used = new ArrayList<>();
    for (Disposition verdict :
        List.of(RETRY, new Disposition.Postpone(0), RETRY, Disposition.RELEASE)) {
      used.add(receive().getFirst());
      assertThat(send(verdict, used.getLast())).isTrue();
    }
    Receipt valid = receive().getFirst();
    restartFromCheckpoint();

    assertThat(used).noneMatch(one -> send(RETRY, one)).noneMatch(one -> send(ACK, one));
    assertThat(send(ACK, valid)).isTrue();
  }

  @Test
  void anAnswerAfterARestartDoesNotCountAgainstTheRate() {
    admin().alterGroup("t", "g", GroupSettings.unchanged().withRateLimit(1, Duration.ofSeconds(1)));
    enqueue("first");
    enqueue("second");
    Receipt first = receive().getFirst();
    restart();
    engine.advance(Duration.ofSeconds(2));

    assertThat(send(ACK, first)).isTrue();
    assertThat(receive()).hasSize(1);
  }

  @Test
  void aJobWhoseDeadLetterIsBeingStoredCannotBeCanceled() {
    keepLeases(true);
    enqueue("job");
    Receipt receipt = receive().getFirst();
    restart();
    Subscription group = engine.subscriptions().byId(receipt.group()).orElseThrow();
    var rejected =
        engine
            .broker
            .access(LocalCaller.BROKER)
            .settle(receipts, "t", List.of(receipt), new Disposition.Reject("bad"));
    var control = new JobControl(Objects.requireNonNull(group.cursor("t", 0)), 0);

    assertThat(group.lock.call(control::cancel)).isEqualTo(Cancellation.ENDED);
    engine.settle();
    assertThat(rejected.resultNow().unknown()).isEmpty();
    assertThat(state("0:0")).isEqualTo(State.DEAD);
  }

  @Test
  void aJobWhoseDeadLetterIsBeingStoredIsNotDiscarded() {
    keepLeases(true);
    enqueue("job");
    enqueue("next");
    Receipt receipt = receive().getFirst();
    restart();
    Subscription group = engine.subscriptions().byId(receipt.group()).orElseThrow();
    var _ =
        engine
            .broker
            .access(LocalCaller.BROKER)
            .settle(receipts, "t", List.of(receipt), new Disposition.Reject("bad"));
    Cursor cursor = Objects.requireNonNull(group.cursor("t", 0));

    long discarded =
        group.lock.call(() -> new RangeSettlement(cursor).discard(0, 2, Outcome.DISCARDED));
    assertThat(discarded).isOne();
    engine.settle();
    assertThat(state("0:0")).isEqualTo(State.DEAD);
    assertThat(state("0:1")).isEqualTo(State.DROPPED);
  }

  @Test
  void aPurgedJobIsDroppedOnceItsKeptLeaseHasExpired() {
    keepLeases(true);
    enqueue("job");
    assertThat(receive()).hasSize(1);
    admin().purge("t", List.of(1L));
    restart();
    assertThat(state("0:0")).isEqualTo(State.RUNNING);

    engine.advance(Duration.ofMinutes(5));
    assertThat(state("0:0")).isEqualTo(State.DROPPED);
    assertThat(receive()).isEmpty();
  }

  @Test
  void onlyAnExpiredReceiptAcknowledgesLate() {
    enqueue("job");
    Receipt expired = receive().getFirst();
    engine.advance(Duration.ofSeconds(31));
    engine.advance(Duration.ofSeconds(1));
    Receipt used = receive().getFirst();
    send(RETRY, used);
    restart();

    assertThat(send(ACK, used)).isFalse();
    assertThat(send(RETRY, expired)).isFalse();
    assertThat(send(ACK, expired)).isTrue();
  }

  @Test
  void aReceiptOfRelease1Works() throws GeneralSecurityException {
    enqueue("job");
    Receipt today = receive().getFirst();
    restart();
    long owner = 0x1234_5678_0000_0001L;
    var mac = Mac.getInstance("HmacSHA256");
    Message secret = Objects.requireNonNull(engine.broker.table("receipts").get("secret"));
    mac.init(new SecretKeySpec(secret.payload(), "HmacSHA256"));
    ByteBuffer fields = ByteBuffer.allocate(28).putInt(today.group()).putInt(today.topic());
    fields.putShort((short) 0).putShort((short) 1_000).putLong(owner).putLong(0);
    long signature = ByteBuffer.wrap(mac.doFinal(fields.array())).getLong();

    assertThat(
            send(
                ACK,
                new Receipt(
                    signature, today.group(), today.topic(), (short) 0, (short) 1_000, owner, 0)))
        .isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaseAndItsKeyOutlastTheRemovalOfTheMessage(boolean purged) {
    keepLeases(true);
    enqueue("running");
    Receipt running = receive().getFirst();
    for (int i = 0; i < 8; i++) {
      enqueue("later");
    }
    if (purged) {
      admin().purge("t", List.of(8L));
    }
    restartFromCheckpoint();
    engine.advance(Duration.ofSeconds(2));

    assertThat(state("0:0")).isEqualTo(State.RUNNING);
    assertThat(receive()).isEmpty();
    assertThat(send(ACK, running)).isTrue();
    assertThat(state("0:0")).isEqualTo(State.DONE);
    assertThat(receive()).extracting(Receipt::offset).containsExactly(purged ? 8L : 4L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"embedded", "failing journal", "seek", "setting"})
  void aCancellationAllowsForUnrecordedDeliveries(String cause) {
    keepLeases(!cause.equals("setting"));
    enqueue("job");
    if (cause.equals("embedded")) {
      Engine.Reader reader = engine.reader("t", GROUP);
      reader.consumer.join(Worker.embedded());
      assertThat(reader.poll()).hasSize(1);
      reader.close();
    } else {
      log()
          .failWith(cause.equals("failing journal") ? new BlipException.StorageFull("full") : null);
      assertThat(receive()).hasSize(1);
    }
    if (cause.equals("seek")) {
      admin().seek("t", "g", new StartPosition.Earliest());
    }
    keepLeases(true);
    restart();
    enqueue("new");

    assertThat(cancel("0:0")).isEqualTo(Cancellation.MAY_HAVE_STARTED);
    assertThat(cancel("0:1")).isEqualTo(Cancellation.NOT_STARTED);
  }

  @Test
  void aJobThatAnotherGroupHasFinishedHasStarted() {
    keepLeases(true);
    Engine.Reader other = engine.reader("t", SubscribeOptions.group("other"));
    enqueue("job");
    other.ack(other.poll().getFirst());

    assertThat(await(() -> admin().cancelJob("t", "0:0", "")))
        .isEqualTo(Cancellation.MAY_HAVE_STARTED);
  }

  @Test
  void aLostJobDoesNotReadTheOutcomeOfASuccessorThatWasNeverJournaled() {
    Message lost = Message.builder("lost").createdMillis(engine.time.wall().toEpochMilli()).build();
    engine.advance(Duration.ofSeconds(20));
    restart();
    Engine.Reader worker = engine.reader("t", GROUP);
    engine.publish("t", Engine.qos0("successor"));
    assertThat(worker.poll()).hasSize(1);
    restart();

    assertThat(state("0:0")).isEqualTo(State.DONE);
    assertThat(state(JobId.of(lost, 0, 0).text())).isEqualTo(State.UNKNOWN);
  }

  @Test
  void aResentJobHasStartedBefore() {
    keepLeases(true);
    enqueue("job");
    send(new Disposition.Reject("bad"), receive().getFirst());
    await(() -> admin().resendDeadLetters("t", "g"));

    assertThat(cancel("0:0")).isEqualTo(Cancellation.MAY_HAVE_STARTED);
  }

  @Test
  void canceledDelayedJobsAreRememberedInProportionToTheMemory() {
    engine = Engine.on(BrokerConfig.defaults(20 << 20), new MemoryLog());
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < 1_300; i++) {
      Message job = Message.builder("job " + i).delayMillis(3_600_000).build();
      engine.publish("t", job);
      ids.add(JobId.of(job, 0, 0).text());
      assertThat(cancel(ids.getLast())).isEqualTo(Cancellation.NOT_STARTED);
      engine.time.advance(Duration.ofMillis(1));
    }
    restart();

    assertThat(ids.subList(20, 1_300)).allMatch(id -> state(id) == State.DROPPED);
    assertThat(state(ids.getFirst())).isEqualTo(State.UNKNOWN);
  }

  @Test
  void aJobWhoseWorkerDiedIsRetryingBeforeAndAfterARestart() {
    keepLeases(true);
    enqueue("a");
    receiveAndDie();
    assertThat(state("0:0")).isEqualTo(State.RETRYING);

    restart();

    assertThat(state("0:0")).isEqualTo(State.RETRYING);
  }

  @Test
  void explainSaysThatTheOnlyWorkerIsGoneAndThatItsJobHasRun() {
    keepLeases(true);
    enqueue("a");
    receiveAndDie();

    var finding = await(() -> admin().explainMessage("t", 0, 0)).findings().getFirst();

    assertThat(finding.title()).endsWith("will get it again after a failed attempt");
    assertThat(finding.why()).contains("no consumer is attached now");
  }

  @Test
  void theHolderOfARestoredLeaseIsListedOnlyWhileItHoldsIt() {
    keepLeases(true);
    enqueue("a");
    Receipt running = receive().getFirst();
    restart();
    assertThat(receive()).isEmpty();
    Subscription group = engine.broker.findGroup("t", "g").orElseThrow();
    assertThat(WorkerProcesses.of(group)).hasSize(1);

    assertThat(send(ACK, running)).isTrue();

    assertThat(WorkerProcesses.of(group)).isEmpty();
  }

  private void receiveAndDie() {
    Fetch fetch =
        engine
            .broker
            .access(LocalCaller.BROKER)
            .fetch(receipts, "t", SubscribeOptions.group("g"), "worker", () -> {});
    engine.settle();
    assertThat(fetch.take(1, lease -> true)).isOne();
    fetch.end(true);
    engine.settle();
    engine.advance(Duration.ofSeconds(31));
  }
}
