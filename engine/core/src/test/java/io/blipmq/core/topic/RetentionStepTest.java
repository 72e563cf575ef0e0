package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** On disk, a retention keeps no less than requested, and at most a step more. */
final class RetentionStepTest extends BacklogFixture {
  private static final String TOPIC = "t";
  private static final int MESSAGE_BYTES = Message.of(PADDING).memoryBytes();
  private static final int MIN_STEP_MESSAGES = (512 << 10) / MESSAGE_BYTES + 1;
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration YEAR = Duration.ofDays(365);

  private static TopicOptions keeping(int messagesWorthOfBytes, Duration age) {
    return TopicOptions.defaults()
        .withRetention(new Retention(0, (long) messagesWorthOfBytes * MESSAGE_BYTES, age));
  }

  private void create(TopicOptions options) {
    engine.broker.admin().create(TOPIC, options);
  }

  private Partition partition() {
    return engine.topics().require(TOPIC).partitions().getFirst();
  }

  private long kept() {
    return partition().visible() - partition().firstKept();
  }

  private void add(int messages) {
    add(messages, Duration.ZERO, QoS.AT_LEAST_ONCE);
  }

  private void add(int messages, Duration clockError, QoS qos) {
    long created = engine.time.wall().plus(clockError).toEpochMilli();
    Message message = Message.builder(PADDING).qos(qos).createdMillis(created).build();
    for (int i = 0; i < messages; i++) {
      engine.publish(TOPIC, message).confirmed();
    }
  }

  private void leaveMemory() {
    engine.topics().require(TOPIC).maintain(MemoryPressure.OUT);
  }

  /** Lets three seconds pass, in steps as short as the pauses between paced reads. */
  private void rounds() {
    for (int i = 0; i < 300; i++) {
      engine.advance(Duration.ofMillis(10));
    }
  }

  private void restart(UnaryOperator<List<Long>> landmarks) {
    log().checkpointDue(true);
    engine.advance(Duration.ofSeconds(2));
    log().checkpointDue(false);
    for (int i = 0; i < 5; i++) {
      engine.advance(Duration.ofMillis(100));
    }
    List<LogRecord> records = new ArrayList<>(log().records());
    records.replaceAll(record ->
        record instanceof LogRecord.PartitionState state
            ? new LogRecord.PartitionState(
                state.topic(),
                state.partition(),
                state.nextOffset(),
                state.firstKept(),
                state.bytes(),
                landmarks.apply(state.landmarks()))
            : record);
    engine = Engine.on(small(), new MemoryLog(records).crashAfterCheckpoint(), engine.time);
  }

  private static List<Long> onlyTheFirst(List<Long> landmarks) {
    return new ArrayList<>(landmarks.subList(0, 3));
  }

  @Test
  void aSteadyFlowStaysWithinAStepOfItsBytesWithoutReads() {
    create(keeping(10_000, Duration.ZERO));
    for (int i = 1; i <= 1_500; i++) {
      add(20);
      leaveMemory();
      assertThat(kept()).isBetween(Math.min(20L * i, 10_000), 10_000L + 10_000 / 16);
    }
    rounds();
    assertThat(log().reads()).isZero();
  }

  @Test
  void aSteadyFlowStaysWithinAStepOfItsAge() {
    create(keeping(0, Duration.ofSeconds(640)));
    for (int second = 1; second <= 1_500; second++) {
      add(2);
      leaveMemory();
      engine.advance(Duration.ofSeconds(1));
      assertThat(kept()).isBetween(2L * Math.min(second, 640), 2L * (640 + 40 + 1));
    }
  }

  @Test
  void theDefaultHistoryStaysWithinAQuarterOfItsAge() {
    for (int hour = 1; hour <= 600; hour++) {
      add(1);
      leaveMemory();
      engine.advance(HOUR);
      assertThat(kept()).isBetween(Math.min(hour, 168L), 168L + 42 + 1);
    }
  }

  @ParameterizedTest(name = "checkpoint without the newest time: {0}")
  @ValueSource(booleans = {false, true})
  void aQuietTopicEmptiesStepByStepAfterARestart(boolean undated) {
    create(keeping(0, HOUR.multipliedBy(16)));
    for (int hour = 0; hour < 10; hour++) {
      add(1);
      engine.advance(HOUR);
    }
    restart(undated ? RetentionStepTest::onlyTheFirst : UnaryOperator.identity());
    engine.advance(HOUR.multipliedBy(5));
    assertThat(kept()).isEqualTo(10);
    assertThat(log().reads()).as("nothing is due").isZero();
    for (long young = 9; young >= 0; young--) {
      engine.advance(HOUR);
      assertThat(kept()).isBetween(young, young + 1);
    }
    engine.advance(HOUR);
    assertThat(kept()).isZero();
  }

  @Test
  void theFirstMessageOfAnEmptiedTopicOutlastsACrash() {
    // One of these counts fills a chunk exactly.
    for (int old = 1; old <= 20; old++) {
      engine = Engine.on(small(), new MemoryLog());
      create(keeping(0, Duration.ofSeconds(10)));
      add(old);
      engine = Engine.on(small(), log().crash(0), engine.time);
      engine.advance(Duration.ofSeconds(12));
      assertThat(kept()).isZero();
      add(1);
      engine = Engine.on(small(), log().crash(0), engine.time);
      assertThat(kept()).as("after %d old messages", old).isOne();
    }
  }

  @Test
  void theFirstMessageOfATopicThatWasEmptiedBetweenTwoRoundsStays() {
    for (int old = 1; old <= 20; old++) {
      engine = Engine.on(small(), new MemoryLog());
      create(keeping(0, HOUR));
      add(old);
      engine.time.advance(HOUR.multipliedBy(2));
      assertThat(kept()).isZero();
      add(1);
      assertThat(kept()).as("after %d old messages", old).isOne();
    }
  }

  @Test
  void anIndexWithOneLongStretchIsTrimmedOnceTheLogCanBeRead() {
    create(keeping(100_000, Duration.ZERO));
    add(5_000);
    restart(RetentionStepTest::onlyTheFirst);
    log().failReadsWith(new BlipException.StorageFull("unreadable"));
    engine.broker.admin().alter(TOPIC, keeping(1_000, Duration.ZERO));
    rounds();
    assertThat(kept()).isEqualTo(5_000);

    log().failReadsWith(null);
    rounds();
    assertThat(kept()).isEqualTo(1_000);
    int reads = log().reads();
    rounds();
    assertThat(log().reads()).isEqualTo(reads);

    add(2 * MIN_STEP_MESSAGES - 200);
    rounds();
    assertThat(kept()).isEqualTo(1_000);
  }

  @Test
  void aRunningScanKeepsWhatANewRetentionAsksFor() {
    create(keeping(100_000, Duration.ZERO));
    add(5_000);
    restart(RetentionStepTest::onlyTheFirst);
    List<Runnable> reads = new ArrayList<>();
    log().readOn(reads::add);
    engine.broker.admin().alter(TOPIC, keeping(1_000, Duration.ZERO));
    rounds();
    assertThat(reads).hasSize(1);

    engine.broker.admin().alter(TOPIC, keeping(100_000, Duration.ZERO));
    log().readOn(Runnable::run);
    reads.getFirst().run();
    rounds();
    assertThat(kept()).isEqualTo(5_000);
  }

  @ParameterizedTest(name = "changed to {0} messages")
  @ValueSource(ints = {1_000, 100_000})
  void aReplayLeavesALongStretchToTheLastRetention(int last) {
    create(keeping(100_000, Duration.ZERO));
    add(5_000);
    restart(RetentionStepTest::onlyTheFirst);
    int start = log().records().size();
    add(2_000);
    // The log of an earlier release, which kept the stretch beyond a retention until that changed.
    BrokerTopic topic = partition().topic();
    List<LogRecord> records = new ArrayList<>(log().records());
    records.add(start, topic.alter(keeping(1_000, Duration.ZERO)));
    records.add(topic.alter(keeping(last, Duration.ZERO)));

    engine = Engine.on(small(), new MemoryLog(records).crashAfterCheckpoint(), engine.time);
    rounds();
    long requested = Math.min(last, 7_000);
    assertThat(kept()).isBetween(requested, requested + MIN_STEP_MESSAGES);
  }

  @Test
  void messagesThatTheLogLacksDoNotCountAsKept() {
    create(keeping(100_000, Duration.ZERO));
    add(1_000, Duration.ZERO, QoS.AT_MOST_ONCE);
    add(2_000);
    restart(RetentionStepTest::onlyTheFirst);
    engine.broker.admin().alter(TOPIC, keeping(1_000, Duration.ZERO));
    rounds();
    assertThat(kept()).isEqualTo(1_000);
  }

  /** Restarts from a checkpoint that is older than the log's freeing of the first messages. */
  private void restartWithout(int freed) {
    restart(RetentionStepTest::onlyTheFirst);
    List<LogRecord> records = new ArrayList<>(log().records());
    records.removeIf(one -> one instanceof LogRecord.Publish sent && sent.firstOffset() < freed);
    engine = Engine.on(small(), new MemoryLog(records).crashAfterCheckpoint(), engine.time);
  }

  @ParameterizedTest(name = "damaged: {0}")
  @ValueSource(booleans = {false, true})
  void messagesFreedBeforeACrashLeaveARetentionByBytes(boolean damaged) {
    create(keeping(100_000, Duration.ZERO));
    add(5_000);
    restartWithout(4_000);
    if (damaged) {
      partition().lost(3_990, 4_000);
    }
    engine.broker.admin().alter(TOPIC, keeping(1_000, Duration.ZERO));
    rounds();
    assertThat(kept()).isEqualTo(damaged ? 1_010 : 1_000);
  }

  @Test
  void messagesFreedBeforeACrashLeaveARetentionByAge() {
    create(keeping(0, HOUR.multipliedBy(16)));
    add(8);
    engine.advance(HOUR.multipliedBy(10));
    add(2);
    restartWithout(8);
    engine.advance(HOUR.multipliedBy(10));
    rounds();
    assertThat(kept()).isEqualTo(2);
  }

  @Test
  void aRetentionThatIsSetAfterARestartKeepsItsBytes() {
    add(70);
    restart(UnaryOperator.identity());
    engine.broker.admin().alter(TOPIC, keeping(30, Duration.ZERO));
    rounds();
    assertThat(kept()).isBetween(30L, 70L);
  }

  @ParameterizedTest(name = "by bytes: {0}")
  @ValueSource(booleans = {false, true})
  void refusedBatchesThatSpanChunksUseNoRetention(boolean bytes) {
    create(
        bytes
            ? keeping(3_000, Duration.ZERO)
            : TopicOptions.defaults().withRetention(Retention.ofMessages(3_000)));
    Engine.Reader reader = engine.reader(TOPIC, GROUP);
    publish(TOPIC, 0, 1_000);
    log().failWith(new BlipException.StorageFull("no space"));
    Message[] batch = Collections.nCopies(300, Message.of(PADDING)).toArray(Message[]::new);
    for (int i = 0; i < 30; i++) {
      assertThat(engine.publish(TOPIC, batch).refusal).isEqualTo(ErrorCode.STORAGE_FULL);
    }
    log().failWith(null);
    publish(TOPIC, 1_000, 2_000);
    assertThat(partition().visible()).isEqualTo(2_000);
    same(drain(reader), range(0, 2_000));
  }

  @Test
  void aMessageAboveTheStepIsNotReadAgainAndAgain() {
    engine = Engine.journaled();
    create(keeping(100, Duration.ZERO));
    engine.publish(TOPIC, "x").confirmed();
    add(1);
    engine.publish(TOPIC, Message.of(new byte[900 << 10])).confirmed();
    leaveMemory();
    rounds();
    int reads = log().reads();
    rounds();
    assertThat(log().reads()).isEqualTo(reads);
  }

  @ParameterizedTest(name = "retention {0}")
  @ValueSource(booleans = {false, true})
  void aSlowClockDoesNotTakeOtherPublishersMessagesAlong(boolean retention) {
    create(retention ? keeping(0, HOUR) : TopicOptions.defaults());
    for (int i = 0; i < 20; i++) {
      add(10);
      leaveMemory();
      add(1, YEAR.negated(), QoS.AT_LEAST_ONCE);
    }
    rounds();
    assertThat(kept()).isEqualTo(220);
    restart(UnaryOperator.identity());
    rounds();
    assertThat(kept()).isEqualTo(220);
  }

  @Test
  void aFastClockDoesNotStopTheRetention() {
    create(keeping(0, HOUR));
    for (int i = 0; i < 20; i++) {
      add(1, YEAR, QoS.AT_LEAST_ONCE);
      add(10);
      leaveMemory();
    }
    engine.advance(HOUR.minusMinutes(1));
    assertThat(kept()).isEqualTo(220);
    engine.advance(Duration.ofMinutes(2));
    assertThat(kept()).isZero();
  }

  @ParameterizedTest(name = "{0} years")
  @ValueSource(ints = {-1, 1})
  void aJumpOfTheClockMakesNothingOlder(int years) {
    create(keeping(0, HOUR));
    add(5);
    engine.advance(Duration.ofMinutes(30));
    engine.time.jumpWall(YEAR.multipliedBy(years));
    add(5);
    leaveMemory();
    engine.advance(Duration.ofMinutes(29));
    assertThat(kept()).isEqualTo(10);
    engine.advance(Duration.ofMinutes(10));
    assertThat(kept()).isEqualTo(5);
    engine.advance(Duration.ofMinutes(30));
    assertThat(kept()).isZero();
  }

  @Test
  void manyDueTopicsTakeTurns() {
    engine = Engine.journaled();
    for (int i = 0; i < 200; i++) {
      engine.broker.admin().create("t" + i, keeping(0, HOUR));
      engine.publish("t" + i, "m").confirmed();
    }
    engine.time.advance(Duration.ofMinutes(50));
    for (int i = 0; i < 200; i++) {
      engine.publish("t" + i, "m").confirmed();
      engine.topics().require("t" + i).maintain(MemoryPressure.OUT);
    }
    engine.advance(Duration.ofMinutes(20));
    assertThat(log().reads()).isEqualTo(16);
    rounds();
    assertThat(log().reads()).isEqualTo(200);
    assertThat(engine.topics().all())
        .allMatch(topic -> topic.partitions().getFirst().firstKept() == 1);
  }
}
