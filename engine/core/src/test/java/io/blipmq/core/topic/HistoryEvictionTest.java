package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryFixture;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.port.LogNeeds.Need;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.memory.MemoryPressure;
import io.blipmq.testkit.Configs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which history the journal must keep, and which messages count as dropped unread. */
final class HistoryEvictionTest extends MemoryFixture {
  private HistoryEviction eviction() {
    return partition("t").eviction();
  }

  private void assertDroppedUnread(String topic, long messages) {
    assertThat(engine.broker.admin().describe(topic).drops().unread()).isEqualTo(messages);
    assertThat(engine.broker.stats().drops().unread()).isEqualTo(messages);
  }

  private List<LogRecord> checkpoint() {
    List<LogRecord> records = new ArrayList<>();
    eviction().checkpoint(records::add);
    return records;
  }

  private LogRecord.History record(long first, Long... readRanges) {
    return new LogRecord.History(partition("t").topic().id(), 0, first, List.of(readRanges));
  }

  @Test
  void theNeedForAMessageDependsOnWhoHasReadIt() {
    publish("t", 5, 200, QOS1);
    assertThat(eviction().wasRead()).isFalse();
    partition("t").markRead(0, 3);
    assertThat(eviction().wasRead()).isTrue();
    eviction().evict(2);
    engine.settle();

    assertThat(LongStream.rangeClosed(1, 5).mapToObj(last -> eviction().need(0, last)))
        .containsExactly(
            Need.NONE, Need.HISTORY, Need.UNREAD_HISTORY, Need.UNREAD_HISTORY, Need.REQUIRED);
  }

  @Test
  void aGroupRequiresItsMessagesUntilTheTopicIsDeleted() {
    engine.reader("t", SubscribeOptions.group("g"));
    publish("t", 1, 200, QOS1);
    HistoryEviction eviction = eviction();
    assertThat(eviction.need(0, 0)).isEqualTo(Need.REQUIRED);
    engine.broker.admin().delete("t");
    assertThat(eviction.need(0, 0)).isEqualTo(Need.NONE);
  }

  @Test
  void anEvictionTakesEffectWithItsRecordButACheckpointHasItAtOnce() {
    publish("t", 9, 200, QOS1);
    assertThat(checkpoint()).isEmpty();
    partition("t").markRead(3, 7);
    eviction().evict(5);
    assertThat(eviction().isEvicting()).isTrue();
    assertThat(partition("t").firstLogged()).isZero();
    assertThat(checkpoint()).containsExactly(record(5, 5L, 7L));

    engine.settle();
    assertThat(eviction().isEvicting()).isFalse();
    assertThat(eviction().readRanges(6)).containsExactly(0L, 6L);
    assertDroppedUnread("t", 3);
    eviction().evict(5);
    assertThat(log.unanswered()).isZero();
  }

  @Test
  void aRefusedEvictionIsForgottenWithoutUndoingALaterOne() {
    publish("t", 9, 200, QOS1);
    eviction().evict(3);
    eviction().evict(5);
    log.failWith(new BlipException.StorageFull("full"));
    log.answer();
    assertThat(eviction().firstForCheckpoint()).isEqualTo(5);
    log.answer();
    assertThat(eviction().firstForCheckpoint()).isZero();
    assertDroppedUnread("t", 0);
  }

  @Test
  void aRestartRestoresTheEvictionAndTheReadMarks() {
    publish("t", 9, 200, QOS1);
    partition("t").markRead(3, 4);
    partition("t").markRead(6, 8);
    eviction().evict(2);
    engine = engine.restart();
    assertThat(partition("t").firstLogged()).isEqualTo(2);
    assertThat(eviction().readRanges(9)).containsExactly(0L, 2L, 3L, 4L, 6L, 8L);
  }

  @Test
  void evictedHistoryThatARestartReadsIsKeptUntilItLeavesMemoryAgain() {
    publish("t", 9, 200, QOS1);
    eviction().evict(2);
    engine.settle();
    for (int run = 0; run < 2; run++) {
      assertThat(partition("t").firstKept()).isZero();
      partition("t").memoryEviction().evictIdle();
      assertThat(partition("t").firstKept()).isEqualTo(2);
      engine = engine.restart();
    }
  }

  @Test
  void oldHistoryIsEvictedOnceItsOldestMessageIsASixtyFourthOverdue() {
    for (int i = 0; i < 4; i++) {
      publish("t", 1, 200, QOS1);
      engine.time.advance(Duration.ofMillis(500));
    }
    engine.time.advance(Duration.ofSeconds(63));
    eviction().evictOlderThan(64_000);
    assertThat(log.unanswered()).isZero();

    engine.time.advance(Duration.ofMillis(1));
    eviction().evictOlderThan(64_000);
    engine.settle();
    assertThat(partition("t").firstLogged()).isEqualTo(3);
  }

  @Test
  void unreadMessagesAreCountedOnceWhenTheyAreDropped() {
    Reader reader = reader("t");
    publish("t", 9, 200, QOS1);
    reader.poll(2);
    eviction().dropUnread(5);
    assertDroppedUnread("t", 3);
    eviction().dropUnread(100);
    assertDroppedUnread("t", 7);
  }

  @ParameterizedTest
  @CsvSource({"FAIL, 1", "BLOCK, 1", "EVICT_OLDEST, 0"})
  void aTopicThatHoldsPublishersBackCountsWhatALateReaderLetsGo(WhenFull whenFull, long each) {
    create("t", 3, whenFull);
    publish("t", 3, 200, QOS1);
    Reader late = reader("t");
    for (int i = 1; i <= 5; i++) {
      publish("t", 1, 200, QOS1);
      assertThat(partition("t").firstKept()).isEqualTo(i);
      late.poll();
      reader("t").close();
      partition("t").maintain(MemoryPressure.NONE);
      assertDroppedUnread("t", each * Math.min(i, 3));
    }
  }

  /** Once the numbers of topics have wrapped around, a new topic begins at a high offset. */
  @ParameterizedTest
  @ValueSource(ints = {0, Integer.MAX_VALUE})
  void deadLettersBeyondTheirLimitAreCountedOnce(int lastNumber) {
    var earlier = new MemoryLog(List.of(new LogRecord.CheckpointBegin(1, lastNumber, 0, 0)));
    engine = Engine.on(Configs.with(engine.config, "maxDeadLetters", 2), earlier);
    Reader worker = engine.reader("t", SubscribeOptions.group("g"));
    for (int i = 1; i <= 5; i++) {
      publish("t", 1, 200, QOS1);
      Got got = worker.poll().getFirst();
      worker.consumer.settle(got.cursor(), got.offset(), got.offset(), new Disposition.Reject(""));
      engine.settle();
      Partition letters = engine.topics().require("$dlq/t/g").partitions().getFirst();
      letters.maintain(MemoryPressure.NONE);
      assertDroppedUnread("$dlq/t/g", Math.max(0, i - 2));
      long newest = letters.visible() - 1;
      assertThat(letters.need(newest, newest)).isEqualTo(Need.REQUIRED);
    }
  }

  @Test
  void anEvictionMakesASessionRecordTheQos0MessagesThatItHasRead() {
    Reader session = engine.setReader("session", "t");
    publish("t", 1, 200, QOS1);
    session.ackAll(session.poll());
    assertThat(eviction().need(0, 0)).isEqualTo(Need.HISTORY);
    publish("t", 4, 200, QOS0);
    session.poll();
    eviction().evict(1);
    assertThat(engine.restart().publish("t", "next").confirmed().offset()).isEqualTo(5);
  }

  @Test
  void anAcknowledgedDeadLetterIsEvictedInTheNextRound() {
    Reader worker = engine.reader("t", SubscribeOptions.group("g"));
    publish("t", 2, 200, QOS1);
    worker.consumer.settle(worker.poll().getFirst().cursor(), 0, 1, new Disposition.Reject(""));
    engine.settle();
    Reader auditor = engine.reader("$dlq/t/g", SubscribeOptions.group("audit"));
    auditor.ackAll(auditor.poll(1));
    Partition letters = engine.topics().require("$dlq/t/g").partitions().getFirst();
    assertThat(letters.need(0, 0)).isEqualTo(Need.UNREAD_HISTORY);

    letters.evict(1);
    engine.advance(Duration.ofSeconds(1));
    assertThat(letters.need(0, 0)).isEqualTo(Need.NONE);
    assertThat(letters.need(1, 1)).isEqualTo(Need.REQUIRED);
  }
}
