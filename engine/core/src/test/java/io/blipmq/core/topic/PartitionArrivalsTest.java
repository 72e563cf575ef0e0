package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.arrival.Missed;
import io.blipmq.core.topic.arrival.Removal;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PartitionArrivalsTest {
  private MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(log);

  private Partition partition() {
    return engine.broker.topic("t").partitions().getFirst();
  }

  /** The mark of a subscriber that has everything so far. */
  private ArrivalMark now() {
    long number = engine.services().arrivals().next();
    return new ArrivalMark(number, Long.MAX_VALUE, number);
  }

  private void publish(int count) {
    for (int i = 0; i < count; i++) {
      engine.publish("t", "m");
    }
  }

  private void checkpoint() {
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }
  }

  private void restartFromCheckpoint() {
    checkpoint();
    log = log.crashAfterCheckpoint();
    engine = Engine.on(engine.config, log, engine.time);
  }

  private Missed missedAtResume(ArrivalMark mark) {
    PartitionArrivals.Seek seek = partition().arrivals().seek(mark);
    return partition().arrivals().missed(seek.from(), seek.position().offset(), mark);
  }

  @Test
  void findsEveryPlaceInMemoryInAnyOrder() {
    List<ArrivalMark> marks = new ArrayList<>();
    for (int i = 0; i < 400; i++) {
      marks.add(now());
      publish(1);
    }
    marks.add(now());

    for (int i = 0; i < marks.size(); i++) {
      int offset = i * 173 % marks.size();
      PartitionArrivals.Seek seek = partition().arrivals().seek(marks.get(offset));
      assertThat(seek.position().offset()).isEqualTo(offset);
      assertThat(seek.position().chunk()).isNotNull();
      assertThat(seek.from()).isEqualTo(offset);
    }
  }

  @Test
  void laterChunksWithoutNumbersHideNoMissedMessage() {
    publish(3);
    ArrivalMark mark = now();
    publish(13);
    partition().recover(16, Collections.nCopies(500, Message.of("unnumbered")), 0);

    assertThat(partition().arrivals().seek(mark).from()).isEqualTo(3);
  }

  @Test
  void dividesABatch() {
    engine.publish("t", Message.of("a"), Message.of("b"), Message.of("c"));
    long batch = engine.services().arrivals().last();

    assertThat(partition().arrivals().seek(new ArrivalMark(batch, 2, 0)).from()).isEqualTo(2);
    assertThat(partition().arrivals().seek(new ArrivalMark(batch, 3, 0)).from()).isEqualTo(3);
  }

  @Test
  void skipsNoMoreOfTheLogThanWasMissed() {
    int count = 50_000;
    List<ArrivalMark> marks = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      marks.add(now());
      publish(1);
    }
    marks.add(now());
    restartFromCheckpoint();

    for (int missed : new int[] {0, 1, 10, 300, 5_000, 30_000, count}) {
      int offset = count - missed;
      assertThat(partition().arrivals().seek(marks.get(offset)).position().offset())
          .isBetween(missed == 0 ? count : offset - missed - 256L, (long) offset);
      assertThat(missedAtResume(marks.get(offset))).isEqualTo(Missed.NONE);
    }
    assertThat(log.reads()).isZero();
    assertThat(log.records())
        .filteredOn(record -> record instanceof LogRecord.PartitionState)
        .allMatch(state -> ((LogRecord.PartitionState) state).arrivals().size() < 60);
  }

  @ParameterizedTest
  @ValueSource(ints = {80, 200, 1_000})
  void skipsLittleOfTheLogForAFewMissedMessages(int count) {
    List<ArrivalMark> marks = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      marks.add(now());
      publish(1);
    }
    for (int restarts = 0; restarts < 2; restarts++) {
      restartFromCheckpoint();

      for (int missed = 1; missed <= 16; missed++) {
        int offset = count - missed;
        assertThat(partition().arrivals().seek(marks.get(offset)).position().offset())
            .isBetween(missed == 1 ? offset : offset - 3L * missed, (long) offset);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void knowsToTheMessageWhatRetentionHasRemoved(int mode) {
    engine = mode == 0 ? Engine.inMemory() : engine;
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(5)));
    publish(99);
    ArrivalMark missesSix = now();
    publish(1);
    ArrivalMark missesFive = now();
    publish(5);
    engine.advance(Duration.ofSeconds(2));
    if (mode == 2) {
      restartFromCheckpoint();
    }

    assertThat(missedAtResume(missesFive)).isEqualTo(Missed.NONE);
    assertThat(missedAtResume(missesSix)).isEqualTo(Missed.CERTAIN);
  }

  @Test
  void aReplayHasNotMissedWhatWasPurgedBeforeItBegan() {
    publish(10);
    engine.broker.admin().purge("t", List.of(4L));
    var replay = new ArrivalMark(0, 0, engine.topics().epochs().since("t"));
    assertThat(missedAtResume(replay)).isEqualTo(Missed.NONE);

    engine.broker.admin().purge("t", List.of(5L));

    assertThat(missedAtResume(replay)).isEqualTo(Missed.CERTAIN);

    restartFromCheckpoint();

    assertThat(missedAtResume(replay))
        .as("without the times of removal")
        .isEqualTo(Missed.POSSIBLE);
  }

  @Test
  void aHoleInTheLogIsAGapOnlyIfItHeldAMessage() {
    ArrivalMark mark = now();
    publish(1);
    log.automatic(false);
    log.failWith(new BlipException.StorageFull("full"));
    Engine.Answer refused = engine.send("t", Message.of("refused"));
    engine.send("t", Message.of("stored"));
    log.answer();
    log.failWith(null);
    log.automatic(true);
    engine.settle();
    engine.publish("t", Engine.qos0("only in memory"));
    publish(1);
    engine.broker.topic("t").maintain(MemoryPressure.OUT);

    assertThat(refused.refusal).isNotNull();
    assertThat(partition().arrivals().missed(1, 2, mark)).isEqualTo(Missed.NONE);
    assertThat(partition().arrivals().missed(3, 4, mark)).isNotEqualTo(Missed.NONE);
    assertThat(partition().arrivals().missed(3, 4, now())).isEqualTo(Missed.NONE);
  }

  @Test
  void aHoleIsAGapAsSoonAsItsEvictionHasBegun() {
    ArrivalMark mark = now();
    publish(20);
    restartFromCheckpoint();
    assertThat(partition().arrivals().missed(0, 16, mark)).isEqualTo(Missed.NONE);
    partition().evict(16);

    assertThat(partition().firstKept()).isZero();
    assertThat(partition().arrivals().missed(0, 16, mark)).isEqualTo(Missed.CERTAIN);
  }

  @Test
  void damageIsAGap() {
    ArrivalMark mark = now();
    publish(20);
    restartFromCheckpoint();
    partition().lost(16, 20);

    assertThat(partition().arrivals().missed(16, 20, mark)).isEqualTo(Missed.CERTAIN);
  }

  @Test
  void aRestingTopicKeepsItsNumbers() {
    engine = Engine.on(BrokerConfig.defaults(1 << 20), log);
    ArrivalMark first = now();
    publish(1);
    ArrivalMark second = now();
    publish(2);
    ArrivalMark last = now();
    engine.broker.admin().purge("t", List.of(1L));
    for (int i = 0; i < 5_000 && engine.topics().entry("t") instanceof BrokerTopic; i++) {
      engine.publish("other/" + i, "m");
    }
    assertThat(engine.topics().entry("t")).isInstanceOf(TopicRow.class);
    restartFromCheckpoint();

    assertThat(missedAtResume(first)).isNotEqualTo(Missed.NONE);
    assertThat(partition().arrivals().seek(second).position().offset()).isOne();
    assertThat(partition().arrivals().seek(last).position().offset()).isEqualTo(3);
    assertThat(missedAtResume(last)).isEqualTo(Missed.NONE);
  }

  @Test
  void aReleasedMessageKeepsItsNumber() {
    engine.publish("t", Message.builder("later").delayMillis(1_000).build());
    ArrivalMark before = now();
    engine.advance(Duration.ofSeconds(2));
    ArrivalMark after = now();
    engine = engine.restart();

    assertThat(partition().arrivals().seek(before).position().offset()).isZero();
    assertThat(partition().arrivals().seek(after).position().offset()).isOne();
  }

  @Test
  void numbersThatLieFarApartShareAChunk() {
    long[] numbers = {1L << 60, 0, (1L << 60) + 5, (1L << 60) + (1L << 40), 7};
    var slots = SlotNumbers.of(numbers.length, 0, numbers[0]);
    for (int i = 0; i < numbers.length; i++) {
      slots = slots.with(numbers.length, i, numbers[i]);
      assertThat(slots.toArray(i + 1)).isEqualTo(Arrays.copyOf(numbers, i + 1));
    }
  }

  @Test
  void aReplayHasNotMissedQos0MessagesThatLeftMemoryBeforeItBegan() {
    engine.publish("t", "stored");
    engine.publish("t", Engine.qos0("gone"));
    ArrivalMark earlier = new ArrivalMark(0, 0, now().since());
    assertThat(partition().memoryEviction().evictIdle()).isPositive();
    engine.publish("t", Engine.qos0("kept"));
    ArrivalMark later = new ArrivalMark(0, 0, engine.broker.epochs().since("t"));

    assertThat(partition().arrivals().missed(1, 2, earlier)).isEqualTo(Missed.CERTAIN);
    assertThat(partition().arrivals().missed(1, 2, later)).isEqualTo(Missed.NONE);
  }

  @Test
  void deletingATopicRemovesNothingNowIfACrashHasTakenAllItsMessages() {
    engine.publish("kept", Message.of("confirmed")).confirmed();
    // The second checkpoint only adds offsets to what the first has restored.
    for (int i = 0; i < 2; i++) {
      for (String topic : List.of("kept", "lost")) {
        engine.publish(topic, Engine.qos0("only in memory")).confirmed();
      }
      checkpoint();
    }
    engine = Engine.on(engine.config, log.crash(0), engine.time);

    assertThat(removalOf("kept").moment())
        .isGreaterThanOrEqualTo(engine.services().arrivals().start());
    assertThat(removalOf("lost")).isEqualTo(Removal.inEarlierRun(removalOf("lost").arrival(), 1));
  }

  private Removal removalOf(String topic) {
    return engine.broker.topic(topic).partitions().getFirst().arrivals().removal();
  }
}
