package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryFixture;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.registry.MemoryReclaimer.Step;
import io.blipmq.core.topic.memory.StateBudget;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One pass of the reclaimer at a time: when it runs, whose memory it takes, and how much. */
final class MemoryReclaimerPassTest extends MemoryFixture {
  private static final long SHORT = 9_600_000;
  private static final long PASS = 400_000;

  /** The holders of memory, in the order in which they give way at the limit. */
  enum Kind {
    HISTORY,
    JOURNALED_RETENTION,
    LATE_JOURNALED_BACKLOG,
    OFFLINE_SESSION,
    LATE_QOS0_BACKLOG,
    QOS0_RETENTION,
    JOURNALED_BACKLOG,
    QOS0_BACKLOG
  }

  /** Lets a holder take a little more than a pass frees, in a topic of its name. */
  private void hold(Kind kind) {
    String topic = kind.name();
    if (topic.endsWith("RETENTION")) {
      create(topic, 100, WhenFull.EVICT_OLDEST);
    }
    Reader reader = engine.setReader(topic, topic);
    publish(topic, 1, 500_000, topic.contains("QOS0") ? QOS0 : QOS1);
    if (kind == Kind.OFFLINE_SESSION) {
      reader.poll();
      reader.close();
      partition(topic).memoryEviction().evictIdle();
    } else if (!topic.endsWith("BACKLOG")) {
      reader.ackAll(reader.poll());
    } else if (topic.startsWith("LATE")) {
      survey();
    }
  }

  private List<Kind> holders() {
    long unacked = engine.broker.memoryStats().heldBytes(MemoryStats.Holder.UNACKNOWLEDGED);
    return Stream.of(Kind.values())
        .filter(kind -> (kind == Kind.OFFLINE_SESSION ? unacked : bytesInMemory(kind.name())) > 0)
        .toList();
  }

  /** Runs a pass while there is room. Readers with a backlog are late in the next pass. */
  private void survey() {
    engine.services().reclaimer().relieve();
  }

  private void relieveAt(long usedBytes) {
    fillTo(usedBytes);
    engine.services().reclaimer().relieve();
  }

  private void makeRoomAt(long usedBytes, long bytes) {
    fillTo(usedBytes);
    engine.services().reclaimer().makeRoom(bytes);
  }

  private long freed(Step step) {
    return engine.broker.memoryStats().reclaimedBytes().get(step);
  }

  private void createTopics(int count) {
    IntStream.range(0, count).forEach(i -> engine.broker.topic("empty/" + i));
  }

  @ParameterizedTest
  @CsvSource({
    "HISTORY, HISTORY",
    "JOURNALED_RETENTION, JOURNALED",
    "LATE_JOURNALED_BACKLOG, JOURNALED",
    "OFFLINE_SESSION, JOURNALED",
    "LATE_QOS0_BACKLOG, BACKLOG",
    "QOS0_RETENTION, BACKLOG",
    "JOURNALED_BACKLOG, JOURNALED",
    "QOS0_BACKLOG, BACKLOG"
  })
  void atTheLimitAHolderGivesWayBeforeAllLaterOnes(Kind first, Step step) {
    List<Kind> later = Stream.of(Kind.values()).filter(kind -> kind.compareTo(first) > 0).toList();
    hold(first);
    later.forEach(this::hold);
    makeRoomAt(LIMIT, 50_000);
    assertThat(holders()).isEqualTo(later);
    assertThat(freed(step)).isEqualTo(first == Kind.OFFLINE_SESSION ? 500_112 : 500_000);
  }

  @Test
  void belowTheLimitPromptReadersAndWantedQos0MessagesAreSpared() {
    List.of(Kind.values()).forEach(this::hold);
    relieveAt(LIMIT);
    assertThat(holders())
        .containsExactly(
            Kind.LATE_QOS0_BACKLOG, Kind.QOS0_RETENTION, Kind.JOURNALED_BACKLOG, Kind.QOS0_BACKLOG);
  }

  @ParameterizedTest
  @CsvSource({"800000, 0", "800001, 800001"})
  void belowTheLimitAQos0BacklogGoesOnlyIfItIsLateAndExceedsItsShare(int bytes, long lost) {
    reader("t");
    publish("t", 1, bytes, QOS0);
    relieveAt(LIMIT);
    assertThat(freed(Step.BACKLOG)).isZero();
    relieveAt(LIMIT);
    assertThat(freed(Step.BACKLOG)).isEqualTo(lost);
  }

  @ParameterizedTest
  @CsvSource({"AT_MOST_ONCE, 200000, 200000", "AT_MOST_ONCE, 200001, 0", "AT_LEAST_ONCE, 1000, 0"})
  void noMessageIsLostToFreeLessThanTheReserve(QoS qos, int bytes, long kept) {
    reader("t");
    publish("t", 1, bytes, qos);
    makeRoomAt(LIMIT, 50_000);
    assertThat(bytesInMemory("t")).isEqualTo(kept);
  }

  @Test
  void aPassTakesAThirtySecondFromTheLongestHistories() {
    publishChunks("long", 4, 100_000, QOS1);
    publishChunks("also-long", 4, 100_000, QOS1);
    publishChunks("short", 1, 100_000, QOS1);
    List<String> topics = List.of("long", "also-long", "short");
    topics.forEach(topic -> partition(topic).memoryEviction().evictUnused());
    relieveAt(SHORT);
    assertThat(topics).map(this::bytesInMemory).containsExactly(200_000L, 200_000L, 100_000L);
  }

  @Test
  void nothingGivesWayForAMessageThatFitsOrThatNeverCan() {
    publish("t", 1, 1_000, QOS1);
    long largest = LIMIT - engine.broker.budget().state().usedBytes();
    makeRoomAt(LIMIT - 500, 500);
    makeRoomAt(LIMIT, largest + 1);
    assertThat(freed(Step.HISTORY)).isZero();
    makeRoomAt(LIMIT, largest);
    assertThat(freed(Step.HISTORY)).isEqualTo(1_000);
  }

  @Test
  void aVainPassIsRepeatedOnceMemoryHasGrownByAThirtySecond() {
    relieveAt(SHORT + PASS);
    publish("t", 1, 1_000, QOS1);
    engine.services().takeMemory(SHORT + 2 * PASS - usedBytes());
    assertThat(freed(Step.HISTORY)).isZero();
    engine.services().takeMemory(1);
    assertThat(freed(Step.HISTORY)).isEqualTo(1_000);
  }

  @Test
  void aRoundWithRoomForgetsAVainPass() {
    relieveAt(SHORT + PASS);
    publish("t", 1, 1_000, QOS1);
    fillTo(SHORT);
    engine.advance(Duration.ofSeconds(1));
    assertThat(freed(Step.HISTORY)).isZero();
    engine.services().takeMemory(10_000);
    assertThat(freed(Step.HISTORY)).isEqualTo(1_000);
  }

  @ParameterizedTest
  @CsvSource({"800000, 500000", "800001, 0"})
  void aRoundWithPlentyOfRoomForgetsWhoWasLate(long room, long evicted) {
    hold(Kind.LATE_JOURNALED_BACKLOG);
    fillTo(SHORT - room);
    engine.advance(Duration.ofSeconds(1));
    fillTo(SHORT + 1);
    engine.advance(Duration.ofSeconds(1));
    assertThat(freed(Step.JOURNALED)).isEqualTo(evicted);
  }

  @Test
  void aRoundWithRoomForgetsThatStateWasRefused() {
    createTopics(1);
    StateBudget state = engine.broker.budget().state();
    assertThatThrownBy(() -> state.check(LIMIT, "a topic"))
        .isInstanceOf(BlipException.QueueFull.class);
    engine.advance(Duration.ofSeconds(1));
    state.take(state.limitBytes() - state.usedBytes());
    assertThat(state.isRefusing()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"999999, 50000, 0", "1000000, 0, 1000", "0, 50001, 1000"})
  void aVainPassAtTheLimitIsRepeatedAfterAPauseOrSomeGrowth(long nanos, long growth, long evicted) {
    createTopics(50);
    makeRoomAt(LIMIT, 50_000);
    fillTo(LIMIT / 2);
    publish("t", 1, 1_000, QOS1);
    engine.time.advance(Duration.ofNanos(nanos));
    makeRoomAt(LIMIT + growth, 1);
    assertThat(freed(Step.HISTORY)).isEqualTo(evicted);
  }

  @Test
  void aPassThatHasMadeRoomIsFollowedByNoPause() {
    createTopics(50);
    for (int i = 0; i < 3; i++) {
      fillTo(LIMIT / 2);
      publish("t", 1, 1_000, QOS1);
      makeRoomAt(LIMIT, 1_000);
      assertThat(bytesInMemory("t")).isZero();
    }
  }

  @Test
  void belowTheLimitACallSurveys512TopicsAndTheNextCallContinues() {
    createTopics(511);
    publish("t", 1, 1_000, QOS1);
    relieveAt(SHORT);
    assertThat(freed(Step.HISTORY)).isZero();
    relieveAt(SHORT);
    assertThat(freed(Step.HISTORY)).isEqualTo(1_000);
  }

  @Test
  void aReaderThatHasLostMessagesStaysLate() {
    reader("stalled");
    publish("stalled", 1, 500_000, QOS0);
    makeRoomAt(LIMIT, 50_000);
    fillTo(LIMIT / 2);
    publish("stalled", 1, 500_000, QOS0);
    hold(Kind.JOURNALED_BACKLOG);
    makeRoomAt(LIMIT, 50_000);
    assertThat(freed(Step.BACKLOG)).isEqualTo(1_000_000);
    assertThat(freed(Step.JOURNALED)).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "AT_MOST_ONCE, 1, 100000",
    "AT_MOST_ONCE, 300000, 100000",
    "AT_MOST_ONCE, 300001, 0",
    "AT_LEAST_ONCE, 1, 0"
  })
  void aSecondReaderLosesMessagesOnlyIfTheSlowestHasTooFew(QoS qos, long needed, long kept) {
    reader("slow");
    reader("slowest");
    publishChunks("slow", 1, 100_000, qos);
    publishChunks("slowest", 2, 150_000, qos);
    engine.advance(Duration.ofSeconds(1));
    engine.advance(Duration.ofSeconds(1));
    survey();
    makeRoomAt(LIMIT, needed);
    assertThat(bytesInMemory("slowest")).isZero();
    assertThat(bytesInMemory("slow")).isEqualTo(kept);
  }

  @Test
  void passesAreRepeatedUntilBacklogsThatNoSurveyCanHoldHaveMadeRoom() {
    engine = Engine.on(BrokerConfig.defaults(2_000_000), new MemoryLog());
    IntStream.range(0, 20).forEach(_ -> reader("t/#"));
    IntStream.range(0, 30).forEach(i -> publish("t/" + i, 1, 1_000, QOS1));
    makeRoomAt(2_000_000, 1_000_000);
    assertThat(freed(Step.JOURNALED)).isEqualTo(30_000);
  }

  @Test
  void withoutAJournalFreshResultsKeepASixteenthOfTheLimit() {
    useJournal(false);
    int keyedBytes = Engine.keyed("job", "").memoryBytes();
    for (int i = 0; i < 10; i++) {
      engine.publish("results/" + i, Engine.keyed("job", "x".repeat(100_000 - keyedBytes)));
    }
    relieveAt(LIMIT);
    assertThat(freed(Step.HISTORY)).isZero();
    makeRoomAt(LIMIT, 50_000);
    assertThat(freed(Step.HISTORY)).isEqualTo(1_000_000 - LIMIT / 16);
  }

  @Test
  void messagesBeyondTheirRetentionCountAsFreedHistory() {
    useJournal(false);
    var brief = new Retention(0, 0, Duration.ofSeconds(1));
    engine.broker.admin().create("t", TopicOptions.defaults().withRetention(brief));
    publish("t", 1, 2_000, QOS1);
    engine.time.advance(Duration.ofSeconds(2));
    makeRoomAt(LIMIT, 50_000);
    assertThat(freed(Step.HISTORY)).isEqualTo(2_000);
  }

  @Test
  void aJournaledBacklogGivesWayBeforeALargerOneThatWouldBeLost() {
    Reader reader = reader("t");
    publish("t", 1, 700_000, QOS0);
    hold(Kind.JOURNALED_BACKLOG);
    makeRoomAt(LIMIT, 50_000);
    assertThat(freed(Step.JOURNALED)).isEqualTo(500_000);
    assertThat(offsets(reader)).containsExactly(0L);
  }

  @Test
  void aBacklogIsEvictedUntilAWholeChunkIsFree() {
    reader("t");
    publish("t", 10, 25_000, QOS0);
    makeRoomAt(LIMIT, 50_000);
    assertThat(freed(Step.BACKLOG)).isEqualTo(250_000);
  }

  @Test
  void anOfflineSessionWithUnreadQos0MessagesGivesWayOnlyAtTheLimit() {
    hold(Kind.OFFLINE_SESSION);
    publish(Kind.OFFLINE_SESSION.name(), 1, 1_000, QOS0);
    relieveAt(LIMIT);
    assertThat(holders()).containsExactly(Kind.OFFLINE_SESSION);
    makeRoomAt(LIMIT, 50_000);
    assertThat(holders()).isEmpty();
  }

  @Test
  void aPublisherStopsMakingRoomThatOthersKeepTaking() throws InterruptedException {
    publish("t/0", 1, 500_000, QOS1);
    var publisher = new OvertakenPublisher();
    publisher.start();
    publisher.join();
    assertThat(publisher.refills).isEqualTo(128);
  }

  /** Makes room, and fills the memory again after each eviction, as other threads may. */
  private final class OvertakenPublisher extends Thread implements Blocking.OnlyThread {
    int refills;

    @Override
    public void run() {
      makeRoomAt(LIMIT, 50_000);
    }

    @Override
    public void reached(Enum<?> path) {
      if (path == MemoryReclaimer.Stage.HISTORY && ++refills < 200) {
        fillTo(LIMIT / 2);
        publish("t/" + refills, 1, 500_000, QOS0);
        fillTo(LIMIT);
      }
    }

    @Override
    public void complete(Future<?> future) {
      engine.settle();
    }

    @Override
    public void later(Runnable task) {
      throw new AssertionError("no background work is expected");
    }

    @Override
    public void survived(Throwable failure) {
      throw new AssertionError(failure);
    }
  }
}
