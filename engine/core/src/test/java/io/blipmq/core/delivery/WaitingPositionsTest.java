package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.attempt.AttemptStore;
import io.blipmq.core.delivery.attempt.Failure;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages that wait for a retry or for their key, with their payloads only in the journal. */
final class WaitingPositionsTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g").withMaxRetries(9);
  private static final long HOUR_MILLIS = 3_600_000;
  private static final String LARGE = "x".repeat(10_000);

  private Engine engine = Engine.on(BrokerConfig.defaults(4 << 20), new MemoryLog());
  private Engine.Reader worker = attach();

  private Engine.Reader attach() {
    Engine.Reader reader = engine.reader("t", GROUP);
    reader.consumer.refill();
    return reader;
  }

  private MemoryLog log() {
    return Objects.requireNonNull(engine.log);
  }

  private Subscription group() {
    return worker.consumer.subscription();
  }

  private Partition partition() {
    return engine.broker.topic("t").partitions().getFirst();
  }

  private void kill(boolean afterCheckpoint) {
    engine.checkpoint().begin(afterCheckpoint);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }
    engine =
        Engine.on(
            engine.config,
            afterCheckpoint ? log().crashAfterCheckpoint() : log().crash(0),
            engine.time);
    worker = attach();
  }

  /** Handles messages until there is neither a message nor a signal. */
  private List<Engine.Got> work(Consumer<Engine.Got> handler) {
    List<Engine.Got> all = new ArrayList<>();
    while (true) {
      int signals = worker.signals;
      List<Engine.Got> got = worker.poll();
      got.forEach(handler);
      all.addAll(got);
      if (got.isEmpty() && signals == worker.signals) {
        return all;
      }
    }
  }

  private void failForAnHour(Engine.Got got) {
    worker.consumer.settle(
        got.cursor(),
        got.offset(),
        got.offset(),
        Disposition.retry(HOUR_MILLIS, "error " + got.offset() + "." + got.attempt()));
    engine.settle();
  }

  private void publish(int batches, Message message) {
    for (int i = 0; i < batches; i++) {
      engine.publish("t", Collections.nCopies(10, message).toArray(Message[]::new)).confirmed();
    }
  }

  private void blockKey(int batches) {
    engine.publish("t", Engine.keyed("k", "first"));
    work(this::failForAnHour);
    publish(batches, Engine.keyed("k", "behind"));
    assertThat(work(worker::ack)).isEmpty();
  }

  private static List<Long> offsets(List<Engine.Got> all) {
    return all.stream().map(Engine.Got::offset).toList();
  }

  private static List<Long> upTo(long end) {
    return LongStream.range(0, end).boxed().toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retriesLargerThanMemoryHoldBackNobodyAndSurviveAKill(boolean afterCheckpoint) {
    publish(100, Message.of(LARGE));
    assertThat(work(this::failForAnHour)).hasSize(1_000);
    assertThat(new SubscriptionReport(group()).heldBytes()).isBetween(100_000L, 120_000L);
    assertThat(new SubscriptionReport(group()).retries())
        .isEqualTo(new Retries(1_000, 1, Duration.ofHours(1)));

    kill(afterCheckpoint);
    engine.publish("t", "healthy");
    assertThat(offsets(work(worker::ack))).containsExactly(1_000L);
    assertThat(group().lag()).isEqualTo(1_000);

    engine.advance(Duration.ofHours(1));
    assertThat(new SubscriptionReport(group()).heldBytes())
        .as("all are due, but few are read")
        .isLessThan(500_000);
    List<Engine.Got> again = work(worker::ack);
    assertThat(offsets(again)).isEqualTo(upTo(1_000));
    assertThat(again).allMatch(got -> got.attempt() == 2 && got.text().equals(LARGE));
    assertThat(new SubscriptionReport(group()).heldBytes()).isZero();
  }

  @Test
  void aLongRunBehindOneKeyLetsOtherKeysPassAndKeepsItsOrder() {
    blockKey(1_000);
    engine.publish("t", Engine.keyed("other", "healthy"));
    assertThat(offsets(work(worker::ack))).containsExactly(10_001L);
    assertThat(new SubscriptionReport(group()).heldBytes()).isLessThan(20_000);
    assertThat(
            new SubscriptionReport(group()).status(partition(), 9_000, Engine.keyed("k", "behind")))
        .contains(new MessageStatus.BehindKey("k", 0, "", 0, false));

    engine.advance(Duration.ofHours(1));
    assertThat(offsets(work(worker::ack))).isEqualTo(upTo(10_001));
    assertThat(new SubscriptionReport(group()).heldBytes()).isZero();
  }

  @Test
  void aMessageAtQosZeroKeepsItsPlaceAmongPositions() {
    blockKey(1);
    engine.publish("t", Message.builder("light").key("k").qos(QoS.AT_MOST_ONCE).build());
    publish(1, Engine.keyed("k", "last"));
    assertThat(work(worker::ack)).isEmpty();
    engine.advance(Duration.ofHours(1));
    assertThat(offsets(work(worker::ack))).isEqualTo(upTo(22));
  }

  @Test
  void positionsCanBeListedAndDiscarded() {
    blockKey(1);
    assertThat(group().positions().discard(partition(), 3, 9)).isEqualTo(6);
    assertThat(new WaitingMessages(group()).waitingRanges(partition()))
        .containsExactly(0L, 3L, 9L, 11L);
    assertThat(new WaitingMessages(group()).lastWaiting(partition(), 0, 8)).isEqualTo(2);
    assertThat(group().positions().discard(partition(), 0, 2)).isEqualTo(2);
    assertThat(offsets(work(worker::ack))).containsExactly(2L, 9L, 10L);
    assertThat(group().lag()).isZero();
  }

  @Test
  void onlyTheLastConsumerCanStillAcknowledgeAPosition() {
    publish(1, Message.of("job"));
    List<Engine.Got> failed = work(this::failForAnHour);
    assertThat(attach().ack(failed.get(9))).isOne();
    assertThat(worker.ack(failed.get(9))).isZero();
    worker.consumer.settle(1, 0, 3, Disposition.ACCEPT_THROUGH);
    worker.consumer.settle(1, 0, 7, Disposition.ACCEPT_THROUGH);
    engine.advance(Duration.ofHours(1));
    assertThat(offsets(work(worker::ack))).containsExactly(8L);
  }

  @Test
  void aSeekForgetsTheAttemptsForGood() {
    blockKey(1);
    worker.consumer.seek(new StartPosition.Earliest());
    engine.settle();
    assertThat(new SubscriptionReport(group()).heldBytes()).isZero();
    kill(false);
    assertThat(work(worker::ack)).hasSize(11).allMatch(got -> got.attempt() == 1);
  }

  @Test
  void anAttemptThatTheJournalRefusedIsWrittenWithTheNextSettlement() {
    engine.publish("t", Message.of("fails"), Message.of("succeeds"));
    List<Engine.Got> got = worker.poll();
    log().failWith(new BlipException.StorageFull("full"));
    failForAnHour(got.getFirst());
    log().failWith(null);
    worker.ack(got.getLast());
    kill(false);
    assertThat(new SubscriptionReport(group()).status(partition(), 0, null))
        .contains(new MessageStatus.Waiting(1, Duration.ofHours(1)));
  }

  @Test
  @Tag("expects:backlog_unreadable")
  void aFailedReadIsRepeated() {
    blockKey(1);
    kill(true);
    assertThat(work(worker::ack)).isEmpty();
    log().failReadsWith(new BlipException.StorageFull("unreadable"));
    engine.advance(Duration.ofHours(1));
    assertThat(work(worker::ack)).isEmpty();
    log().failReadsWith(null);
    engine.advance(Duration.ofSeconds(1));
    assertThat(offsets(work(worker::ack))).isEqualTo(upTo(11));
  }

  @Test
  void theJournalKeepsTheLastErrorUntilTheMessageIsSettled() {
    blockKey(0);
    engine.advance(Duration.ofHours(1));
    work(this::failForAnHour);
    var expected = new Failure("failed", "error 0.2", engine.time.environment().wall().millis());
    kill(true);
    assertThat(new SubscriptionReport(group()).lastFailure(partition(), 0).resultNow())
        .contains(expected);
    assertThat(group().journal().needsErrors(2, 2)).isTrue();

    engine.advance(Duration.ofHours(1));
    assertThat(work(worker::ack)).hasSize(1);
    kill(true);
    assertThat(new SubscriptionReport(group()).lastFailure(partition(), 0).resultNow()).isEmpty();
    assertThat(group().journal().needsErrors(1, 2)).isFalse();
  }

  @Test
  void aBrokerWithoutAJournalKeepsTheLastErrorInMemory() {
    engine = Engine.inMemory();
    worker = attach();
    blockKey(0);
    assertThat(
            new SubscriptionReport(group())
                .lastFailure(partition(), 0)
                .resultNow()
                .map(Failure::detail))
        .contains("error 0.1");
    engine.advance(Duration.ofHours(1));
    assertThat(work(worker::ack)).hasSize(1);
    assertThat(new SubscriptionReport(group()).heldBytes()).isZero();
  }

  @Test
  void anEntryOfAnEarlierReleaseKeepsItsCountsAndBecomesARow() {
    engine.publish("t", "job");
    long now = engine.time.environment().wall().millis();
    Message entry =
        Message.builder("")
            .header("attempt", "4")
            .header("failures", "4")
            .header("due", Long.toString(now + HOUR_MILLIS))
            .createdMillis(now)
            .build();
    engine
        .broker
        .table(AttemptStore.TABLE)
        .put(group().id() + "/" + partition().topic().id() + "/0/0", entry, Table.NOBODY);
    engine.settle();
    kill(false);
    assertThat(work(worker::ack)).isEmpty();
    engine.advance(Duration.ofHours(1));
    assertThat(work(this::failForAnHour)).extracting(Engine.Got::attempt).containsExactly(5);
    assertThat(engine.broker.table(AttemptStore.TABLE).entries()).isEmpty();
    kill(false);
    assertThat(new SubscriptionReport(group()).status(partition(), 0, null))
        .contains(new MessageStatus.Waiting(5, Duration.ofHours(1)));
  }

  @Test
  void aLowerPriorityWaitsWhileUrgentPositionsAreRead() {
    worker = engine.reader("p/+", GROUP.withPriority("p/urgent"));
    worker.consumer.refill();
    engine.publish("p/urgent", Collections.nCopies(400, Message.of("job")).toArray(Message[]::new));
    assertThat(work(this::failForAnHour)).hasSize(400);
    engine.publish("p/normal", "last");
    engine.advance(Duration.ofHours(1));
    assertThat(work(worker::ack)).hasSize(401).extracting(Engine.Got::text).endsWith("last");
  }
}
