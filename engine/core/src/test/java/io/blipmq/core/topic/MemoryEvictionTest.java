package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryFixture;
import io.blipmq.core.topic.MemoryEviction.Idle;
import io.blipmq.core.topic.MemoryEviction.Unread;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which messages of a partition can leave memory, and how many leave at a time. */
final class MemoryEvictionTest extends MemoryFixture {
  private MemoryEviction eviction() {
    return partition("t").memoryEviction();
  }

  private Unread backlog() {
    return eviction().usage().unread().getFirst();
  }

  private void open(boolean journaled, @Nullable WhenFull retention) {
    useJournal(journaled);
    if (retention != null) {
      create("t", 100, retention);
    }
  }

  private long lastChunkOffset() {
    return partition("t").place(Long.MAX_VALUE).chunk().base;
  }

  @ParameterizedTest
  @CsvSource({
    "true,              , AT_LEAST_ONCE, HISTORY,   true,  true",
    "true,              , AT_MOST_ONCE,  HISTORY,   false, true",
    "true,  EVICT_OLDEST, AT_LEAST_ONCE, JOURNALED, true,  true",
    "true,  EVICT_OLDEST, AT_MOST_ONCE,  REQUESTED, false, true",
    "true,  BLOCK,        AT_LEAST_ONCE, JOURNALED, true,  true",
    "true,  BLOCK,        AT_MOST_ONCE,  REQUESTED, false, false",
    "false,             , AT_LEAST_ONCE, HISTORY,   false, false",
    "false, EVICT_OLDEST, AT_LEAST_ONCE, FIXED,     false, false"
  })
  void theJournalTheRetentionAndTheQosDecideWhatMayLeave(
      boolean journal, WhenFull retention, QoS qos, Idle idle, boolean stored, boolean evictable) {
    open(journal, retention);
    Reader reader = reader("t");
    publish("t", 3, 1_000, qos);
    assertThat(backlog().journaled()).isEqualTo(stored);
    assertThat(backlog().evictable()).isEqualTo(evictable);

    reader.poll();
    assertThat(eviction().usage())
        .isEqualTo(new MemoryEviction.Usage(3_000, idle, 3_000, List.of(), 0, false));
    assertThat(eviction().historyBytes()).isEqualTo(idle == Idle.HISTORY ? 3_000 : 0);
    assertThat(eviction().evictIdle()).isEqualTo(idle == Idle.FIXED ? 0 : 3_000);
  }

  @Test
  void aReaderHoldsItsWholeChunkButItsBacklogIsOnlyTheUnreadPart() {
    publishChunks("t", 2, 5_000, QOS1);
    Reader reader = reader("t");
    publish("t", 4, 1_000, QOS1);
    reader.poll(1);

    assertThat(backlog())
        .extracting(Unread::position, Unread::end, Unread::bytes)
        .containsExactly(3L, 6L, 3_000L);
    assertThat(eviction().historyBytes()).isEqualTo(10_000);
    assertThat(LongStream.generate(eviction()::evictIdle).limit(3))
        .containsExactly(5_000L, 5_000L, 0L);
    assertThat(partition("t").firstInMemory()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void historyLeavesAnEighthAtATimeInWholeChunks(boolean journaled) {
    useJournal(journaled);
    publishChunks("t", 19, 1_000, QOS1);
    assertThat(LongStream.generate(eviction()::evictIdle).limit(6))
        .containsExactly(3_000L, 2_000L, 2_000L, 2_000L, 2_000L, 1_000L);
  }

  @ParameterizedTest
  @CsvSource({"998, 7", "1000, 8"})
  void theLastChunkEndsOnceItIsAnEighthOfTheHistory(int bytes, long lastChunk) {
    publishChunks("t", 7, 1_000, QOS1);
    publish("t", 1, bytes, QOS1);
    eviction().evictIdle();
    assertThat(lastChunkOffset()).isEqualTo(lastChunk);
  }

  @Test
  void aChunkIsNotDividedUntilItsReaderHasBegunIt() {
    Reader reader = reader("t");
    publish("t", 3, 1_000, QOS1);
    eviction().evictIdle();
    eviction().divideBehindReaders();
    assertThat(lastChunkOffset()).isZero();
    reader.poll(1);
    eviction().divideBehindReaders();
    assertThat(lastChunkOffset()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({
    ", AT_LEAST_ONCE, 1",
    "EVICT_OLDEST, AT_LEAST_ONCE, 1",
    ", AT_MOST_ONCE, 0",
    "EVICT_OLDEST, AT_MOST_ONCE, 0"
  })
  void aBacklogLeavesAfterTheHistoryBeforeIt(WhenFull retention, QoS qos, int received) {
    open(true, retention);
    publishChunks("t", 1, 5_000, qos);
    Reader reader = reader("t");
    publish("t", 1, 1_000, qos);
    Unread backlog = backlog();

    assertThat(LongStream.generate(() -> eviction().evict(backlog)).limit(3))
        .containsExactly(5_000L, 1_000L, -1L);
    assertThat(offsets(reader)).hasSize(received);
    assertThat(engine.broker.stats().drops().memory()).isEqualTo(1 - received);
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void aSharedBacklogIsFreedWithItsLastReader(QoS qos) {
    reader("t");
    reader("t");
    publish("t", 1, 1_000, qos);
    assertThat(eviction().usage().unread().stream().map(eviction()::evict))
        .containsExactly(0L, 1_000L);
  }

  @Test
  void aReaderThatHasReadTheMeasuredBacklogLosesNothing() {
    Reader reader = reader("t");
    publish("t", 2, 1_000, QOS0);
    Unread measured = backlog();
    reader.poll();
    publish("t", 1, 1_000, QOS0);
    assertThat(eviction().evict(measured)).isNegative();
    assertThat(offsets(reader)).containsExactly(2L);
  }

  @Test
  void aJournaledBacklogStaysIfAQos0MessageHasJoinedIt() {
    Reader reader = reader("t");
    publish("t", 1, 1_000, QOS1);
    Unread measured = backlog();
    publish("t", 1, 1_000, QOS0);
    assertThat(eviction().evict(measured)).isNegative();
    assertThat(offsets(reader)).containsExactly(0L, 1L);
  }

  @Test
  void aJournaledBacklogDoesNotPushOutKeptQos0Messages() {
    open(true, WhenFull.EVICT_OLDEST);
    publishChunks("t", 1, 5_000, QOS0);
    reader("t");
    publish("t", 1, 1_000, QOS1);
    assertThat(eviction().evict(backlog())).isNotPositive();
    assertThat(partition("t").firstInMemory()).isZero();
  }

  @Test
  void withoutAJournalABacklogStays() {
    useJournal(false);
    Reader reader = reader("t");
    publish("t", 2, 1_000, QOS0);
    assertThat(eviction().evict(backlog())).isNegative();
    assertThat(offsets(reader)).containsExactly(0L, 1L);
  }

  @Test
  void messagesAreUnusedOnceTheirRetentionHasEnded() {
    var brief = new Retention(0, 0, Duration.ofSeconds(1));
    engine.broker.admin().create("t", TopicOptions.defaults().withRetention(brief));
    publish("t", 2, 1_000, QOS0);
    assertThat(eviction().evictUnused()).isZero();
    engine.time.advance(Duration.ofSeconds(2));
    assertThat(eviction().evictUnused()).isEqualTo(2_000);
  }

  @ParameterizedTest
  @CsvSource({", true", "EVICT_OLDEST, false"})
  void historyDoesNotBarAPartitionFromTheReserveButRetentionDoes(WhenFull retention, boolean fits) {
    open(false, retention);
    publish("t", 1, 60_000, QOS1);
    fillTo(LIMIT);
    assertThat(eviction().tryTakeReserve(1_000)).isEqualTo(fits);
  }
}
