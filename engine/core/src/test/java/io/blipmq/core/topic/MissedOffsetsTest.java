package io.blipmq.core.topic;

import static io.blipmq.core.Engine.qos0;
import static io.blipmq.core.topic.arrival.Missed.CERTAIN;
import static io.blipmq.core.topic.arrival.Missed.NONE;
import static io.blipmq.core.topic.arrival.Missed.POSSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.arrival.ArrivalClock;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.arrival.Missed;
import io.blipmq.core.topic.arrival.Removal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A partition knows to the message which subscribers a removal concerns. */
final class MissedOffsetsTest {
  private final MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(log);

  /** The arrival number of each offset. */
  private final List<Long> numbers = new ArrayList<>();

  private Partition partition() {
    return engine.broker.topic("t").partitions().getFirst();
  }

  private PartitionArrivals arrivals() {
    return partition().arrivals();
  }

  private void publishBatch(int size, QoS qos) {
    engine.publish(
        "t",
        Collections.nCopies(size, Message.builder("m").qos(qos).build()).toArray(Message[]::new));
    numbers.addAll(Collections.nCopies(size, engine.services().arrivals().last()));
  }

  private void publish(int count) {
    for (int i = 0; i < count; i++) {
      publishBatch(1, QoS.AT_LEAST_ONCE);
    }
  }

  /** Returns the mark of a subscriber that has finished the messages before an offset. */
  private ArrivalMark before(int offset) {
    long number = numbers.get(Math.max(0, offset - 1));
    return new ArrivalMark(number, offset, number);
  }

  private ArrivalMark beginReplay() {
    return new ArrivalMark(0, 0, engine.broker.epochs().since("t"));
  }

  private void purge(long before) {
    engine.broker.admin().purge("t", List.of(before));
    engine.settle();
  }

  private void leaveMemory() {
    while (partition().firstInMemory() < partition().visible()) {
      assertThat(partition().memoryEviction().evictIdle()).isPositive();
    }
  }

  private List<Long> landmarkOffsets() {
    List<Long> pairs = partition().locked(() -> arrivals().landmarks(false));
    List<Long> offsets = new ArrayList<>();
    for (int i = 0; i < pairs.size(); i += 2) {
      offsets.add(pairs.get(i));
      assertThat(pairs.get(i + 1)).isEqualTo(numbers.get(pairs.get(i).intValue() - 1));
    }
    return offsets;
  }

  @ParameterizedTest(name = "batches of {0}, purged before {1}")
  @CsvSource({
    "1, 0", "1, 1", "1, 16", "1, 17", "1, 60", "5, 0", "5, 7", "5, 20", "60, 7", "60, 60"
  })
  void aPurgeInMemoryIsExactForEverySubscriber(int batch, int purged) {
    while (numbers.size() < 60) {
      publishBatch(batch, QoS.AT_LEAST_ONCE);
    }
    purge(purged);

    for (int next = 0; next <= 60; next++) {
      PartitionArrivals.Seek seek = arrivals().seek(before(next));
      assertThat(seek.position().offset()).isEqualTo(Math.max(next, purged));
      assertThat(seek.from()).isBetween(next < purged ? 0L : next, (long) next);
      assertThat(arrivals().missed(0, 60, before(next))).isEqualTo(next < purged ? CERTAIN : NONE);
      assertThat(arrivals().missed(next, next, before(0))).isEqualTo(NONE);
      assertThat(arrivals().missed(purged, 60, before(next))).isEqualTo(NONE);
    }
  }

  @Test
  void aPurgeInTheLogIsAPossibleGapBetweenTwoLandmarks() {
    publish(40);
    leaveMemory();
    assertThat(landmarkOffsets()).startsWith(16L, 24L);
    purge(20);

    assertThat(Stream.of(16, 17, 23, 24).map(next -> arrivals().missed(0, 20, before(next))))
        .containsExactly(CERTAIN, POSSIBLE, POSSIBLE, NONE);
    purge(30);
    assertThat(landmarkOffsets()).startsWith(24L);
  }

  @Test
  void aCheckpointHasLandmarksAtTheFirstKeptOffsetAndNearTheEnd() {
    assertThat(landmarkOffsets()).isEmpty();
    publish(10);
    assertThat(landmarkOffsets()).containsExactly(6L, 9L, 10L);
    publish(14);
    assertThat(landmarkOffsets()).containsExactly(8L, 16L, 20L, 23L, 24L);
    purge(4);
    assertThat(landmarkOffsets()).containsExactly(4L, 8L, 16L, 20L, 23L, 24L);
    purge(5);
    assertThat(landmarkOffsets()).containsExactly(5L, 8L, 16L, 20L, 23L, 24L);
  }

  @Test
  void onlyTheUnfinishedQos0OffsetsAreMissingFromTheLog() {
    publish(2);
    assertThat(arrivals().lastMemoryOnly()).isZero();
    publishBatch(3, QoS.AT_MOST_ONCE);
    leaveMemory();
    publish(2);

    assertThat(arrivals().lastMemoryOnly()).isEqualTo(numbers.get(4));
    assertThat(
            LongStream.range(0, 7).filter(at -> arrivals().missed(at, at + 1, before(0)) != NONE))
        .containsExactly(2L, 3L, 4L);
    for (int end : List.of(5, 7)) {
      assertThat(arrivals().missed(2, end, before(4))).isEqualTo(CERTAIN);
      assertThat(arrivals().missed(2, end, before(5))).isEqualTo(NONE);
    }
  }

  @Test
  void anEvictionUnderWayConcernsOnlyTheOffsetsBeforeIt() {
    publish(20);
    leaveMemory();
    partition().evict(16);

    assertThat(arrivals().missed(15, 20, before(15))).isEqualTo(CERTAIN);
    assertThat(arrivals().missed(16, 20, before(15))).isEqualTo(NONE);
  }

  @Test
  void aRemovalIsDatedWhenItsLastMessageLeft() {
    ArrivalClock clock = engine.services().arrivals();
    publishBatch(3, QoS.AT_MOST_ONCE);
    var expected = new Removal(numbers.getLast(), 2, clock.next());
    assertThat(List.of(arrivals().removal(), arrivals().unloggedRemoval())).containsOnly(expected);

    leaveMemory();
    clock.next();
    assertThat(List.of(arrivals().removal(), arrivals().unloggedRemoval())).containsOnly(expected);
  }

  @Test
  void aRefusedMessageIsNotMissedAndMakesOtherGapsUncertain() {
    publish(1);
    var caughtUp = new ArrivalMark(numbers.getLast(), Long.MAX_VALUE, numbers.getLast());
    engine.send("t", Message.of("refused"));
    engine.send("t", qos0("next"));
    log.failWith(new BlipException.StorageFull("full"));
    engine.settle();
    log.failWith(null);
    purge(2);

    assertThat(arrivals().missed(0, 2, before(0))).isEqualTo(POSSIBLE);
    assertThat(arrivals().missed(1, 2, caughtUp)).isEqualTo(NONE);
  }

  private void keepTwoOfFive() {
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(2)));
    publish(5);
    partition().firstKept();
  }

  @Test
  void retentionCountsBeforeTheNextMaintenance() {
    keepTwoOfFive();
    assertThat(arrivals().missed(0, 3, before(2))).isEqualTo(CERTAIN);
    publish(1);
    assertThat(arrivals().seek(before(2)).position().offset()).isEqualTo(4);
    publish(1);
    assertThat(arrivals().missed(0, partition().firstKept(), beginReplay())).isEqualTo(NONE);
    publish(1);
    assertThat(partition().firstKept()).isEqualTo(6);
    assertThat(landmarkOffsets()).containsExactly(6L, 7L, 8L);
  }

  @Test
  void aRestingTopicRemembersWhatWasPurgedAndWhen() {
    engine = Engine.on(BrokerConfig.defaults(1 << 20), new MemoryLog());
    publish(4);
    ArrivalMark earlier = beginReplay();
    purge(2);
    ArrivalMark later = beginReplay();
    for (int i = 0; i < 5_000 && engine.topics().entry("t") instanceof BrokerTopic; i++) {
      engine.publish("other/" + i, "m");
    }
    assertThat(engine.topics().entry("t")).isInstanceOf(TopicRow.class);

    assertThat(
            Stream.of(earlier, later, before(1), before(2))
                .map(mark -> arrivals().missed(0, 2, mark)))
        .containsExactly(CERTAIN, NONE, CERTAIN, NONE);
  }

  private void recoverCheckpoint(long end, List<Long> landmarks) {
    engine =
        Engine.on(
            new MemoryLog(
                List.of(
                    new LogRecord.TopicCreated(1, "t", TopicOptions.defaults()),
                    new LogRecord.PartitionState(
                        1, 0, end, 0, 0, List.of(0L, 0L, 1L), 0, List.of(), landmarks, 0))));
  }

  @Test
  void aRunBeginsAboveTheNumbersOfACheckpoint() {
    long number = 1L << 62;
    recoverCheckpoint(5, List.of(5L, number));

    assertThat(engine.services().arrivals().start()).isGreaterThan(number);
    assertThat(engine.services().arrivals().lastUnnumbered()).isZero();
    assertThat(arrivals().removal().arrival()).isEqualTo(number);
  }

  @Test
  void theMessagesOfACheckpointWithoutLandmarksPrecedeAllNewOnes() {
    recoverCheckpoint(0, List.of());
    assertThat(engine.services().arrivals().lastUnnumbered()).isZero();

    recoverCheckpoint(5, List.of());
    long start = engine.services().arrivals().start();
    publish(1);
    assertThat(engine.services().arrivals().lastUnnumbered()).isEqualTo(start);
    assertThat(arrivals().seek(new ArrivalMark(start, 0, start)).from()).isEqualTo(5);
  }

  @ParameterizedTest(name = "the purged message has the number {0}")
  @CsvSource({"0, POSSIBLE", "5, NONE", "6, CERTAIN"})
  void onlyANumberInMemoryIsMoreExactThanALaterLandmark(long number, Missed missed) {
    partition().recover(0, Collections.nCopies(16, Message.of("purged")), number);
    partition().recover(16, List.of(Message.of("kept")), 7);
    partition()
        .recover(
            new LogRecord.PartitionState(
                1, 0, 17, 0, 0, List.of(), 0, List.of(), List.of(17L, 7L), 0));
    purge(16);

    assertThat(arrivals().missed(0, 16, new ArrivalMark(5, Long.MAX_VALUE, 5))).isEqualTo(missed);
  }

  @Test
  void aPurgeInsideALoggedBatchIsCertainOnlyBeforeItsEnd() {
    publishBatch(20, QoS.AT_LEAST_ONCE);
    publish(20);
    leaveMemory();
    purge(18);

    assertThat(arrivals().missed(0, 18, before(17))).isEqualTo(CERTAIN);
    assertThat(arrivals().missed(0, 18, before(18))).isNotEqualTo(CERTAIN);
  }

  @Test
  void theOffsetsBeforeATopicsFirstOneAreNoGap() {
    engine =
        Engine.on(
            new MemoryLog(
                List.of(
                    new LogRecord.TopicCreated(
                        1, "t", TopicOptions.defaults(), LogRecord.TopicOrigin.IMPLICIT, 5, 0))));
    publish(1);

    assertThat(arrivals().seek(before(0)).from()).isEqualTo(5);
  }

  @Test
  void theLastLandmarkIsAtTheEndAfterSkippedOffsets() {
    publish(1);
    partition().skipTo(100);

    assertThat(partition().locked(() -> arrivals().landmarks(false)))
        .endsWith(100L, numbers.getLast());
  }

  @Test
  void aSubscriberDoesNotResumeInAChunkThatRetentionHasPassed() {
    keepTwoOfFive();
    publish(15);

    assertThat(arrivals().seek(before(2)).position()).isEqualTo(partition().place(18));
  }
}
