package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.port.Environment;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.arrival.Missed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EpochsTest {
  private MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(log);

  private record Bookmark(long epoch, ArrivalMark mark) {}

  private Epochs epochs() {
    return engine.broker.epochs();
  }

  private Bookmark bookmark() {
    long epoch = epochs().current();
    long number = engine.services().arrivals().next();
    engine.settle();
    return new Bookmark(epoch, new ArrivalMark(number, Long.MAX_VALUE, number));
  }

  private Missed missed(Bookmark bookmark, String pattern) {
    return epochs().resume(bookmark.epoch, bookmark.mark, bookmark.mark, pattern).missed();
  }

  private void open(MemoryLog stored) {
    log = stored;
    engine = Engine.on(engine.config, log, engine.time);
    engine.settle();
  }

  private void stopAndStart() {
    engine.broker.close();
    open(log.crash(0));
  }

  private void checkpoint() {
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }
  }

  @Test
  void numbersRiseAlthoughTheClockGoesBackAndNothingIsLogged() {
    long highest = 0;
    for (int run = 0; run < 4; run++) {
      assertThat(bookmark().mark.arrival()).isGreaterThan(highest);
      engine.publish("t", Engine.qos0("m"));
      highest = engine.services().arrivals().last();
      checkpoint();
      engine.time.jumpWall(Duration.ofDays(-30));
      open(log.crashAfterCheckpoint());
    }
  }

  @Test
  void aFollowerNumbersAboveWhatItHasFollowed() {
    long ahead = engine.services().arrivals().last() + (1L << 50);
    open(
        MemoryLog.following(reader -> {
          reader.read(new LogRecord.TopicCreated(1, "t", TopicOptions.defaults()), 64);
          reader.read(new LogRecord.Release(1, 0, 0, 1, Message.of("m"), ahead), 64);
        }));

    assertThat(engine.services().arrivals().next()).isGreaterThan(ahead + 1_000_000_000);
  }

  @Test
  void aCleanRestartIsAGapOnlyForTopicsWithQos0Messages() {
    engine.publish("early", Engine.qos0("m"));
    Bookmark bookmark = bookmark();
    engine.publish("stored", "m");
    engine.publish("fast", Engine.qos0("m"));
    stopAndStart();
    stopAndStart();

    assertThat(missed(bookmark, "stored")).isEqualTo(Missed.NONE);
    assertThat(missed(bookmark, "early")).isEqualTo(Missed.NONE);
    assertThat(missed(bookmark, "#")).isEqualTo(Missed.CERTAIN);
    assertThat(missed(bookmark(), "#")).isEqualTo(Missed.NONE);
  }

  @Test
  void aCleanRestartIsAGapIfItLosesADelayedQos0Message() {
    engine.publish("fast", Engine.qos0("m").toBuilder().delayMillis(60_000).build());
    engine.publish("stored", Message.builder("m").delayMillis(60_000).build());
    Bookmark bookmark = bookmark();
    stopAndStart();

    assertThat(missed(bookmark, "fast")).isEqualTo(Missed.CERTAIN);
    assertThat(missed(bookmark, "stored")).isEqualTo(Missed.NONE);
    assertThat(missed(bookmark(), "#")).isEqualTo(Missed.NONE);
  }

  @Test
  void aCrashIsAPossibleGapEvenBetweenCleanRestarts() {
    Bookmark bookmark = bookmark();
    stopAndStart();
    open(log.crash(0));
    bookmark();
    stopAndStart();

    Epochs.Resumption resumed = epochs().resume(bookmark.epoch, bookmark.mark, bookmark.mark, "t");
    assertThat(resumed.missed()).isEqualTo(Missed.POSSIBLE);
    assertThat(resumed.mark()).isEqualTo(bookmark.mark);
  }

  @Test
  void aCleanRestartRemembersThatRemovalsWereForgotten() {
    Bookmark bookmark = bookmark();
    for (int i = 0; i <= RemovedTopics.MAX_ENTRIES; i++) {
      engine.publish("t/" + i, "m");
      engine.broker.admin().delete("t/" + i);
    }
    stopAndStart();

    assertThat(missed(bookmark, "t/0")).isEqualTo(Missed.POSSIBLE);
    assertThat(missed(bookmark, "t/1")).isEqualTo(Missed.CERTAIN);
  }

  @Test
  void aCleanStopIsNotTrustedOnAnUnhealthyLog() {
    Bookmark bookmark = bookmark();
    engine.broker.close();
    MemoryLog damaged = log.crash(0);
    damaged.failWith(new BlipException.StorageFailed("a segment is damaged"));
    open(damaged);

    assertThat(missed(bookmark, "t")).isEqualTo(Missed.POSSIBLE);
  }

  @Test
  void aCleanStopIsNotTrustedIfRecordsFollowIt() {
    Bookmark bookmark = bookmark();
    engine.broker.close();
    List<LogRecord> records = new ArrayList<>(log.records());
    records.add(new LogRecord.TopicCreated(1, "t", TopicOptions.defaults()));
    open(new MemoryLog(records));

    assertThat(missed(bookmark, "t")).isEqualTo(Missed.POSSIBLE);
  }

  @Test
  void aPowerCutRightAfterAStartIsNotTakenForTheCleanStopBeforeIt() {
    Bookmark bookmark = bookmark();
    engine.broker.close();
    MemoryLog next = log.crash(0);
    // This log stores nothing until it gets the empty record for which a start waits.
    next.aroundAppend((record, append) -> {
      append.run();
      if (record instanceof LogRecord.DedupIds) {
        next.settle();
      }
    });
    try (var _ = Broker.open(engine.config, Optional.of(next), Environment.system())) {
      open(next.crash(0));
    }

    assertThat(missed(bookmark, "t")).isEqualTo(Missed.POSSIBLE);
  }

  @Test
  void aBookmarkFromALostFutureSkipsNothingOfThisRun() {
    bookmark();
    MemoryLog backup = log.crash(0);
    engine.time.jumpWall(Duration.ofDays(30));
    stopAndStart();
    Bookmark future = bookmark();
    engine.time.jumpWall(Duration.ofDays(-30));
    open(backup);
    engine.publish("t", "m");

    Epochs.Resumption resumed = epochs().resume(future.epoch, future.mark, future.mark, "t");
    assertThat(resumed.missed()).isEqualTo(Missed.POSSIBLE);
    assertThat(resumed.mark().covers(engine.services().arrivals().last(), 0)).isFalse();
  }

  @Test
  void aDeletedTopicIsAGapIfItHadUnfinishedMessages() {
    engine.publish("a/read", "m");
    Bookmark bookmark = bookmark();
    engine.publish("b/unread", "m");
    engine.broker.admin().delete("a/read");
    engine.broker.admin().delete("b/unread");
    stopAndStart();

    assertThat(missed(bookmark, "a/+")).isEqualTo(Missed.NONE);
    assertThat(missed(bookmark, "b/+")).isEqualTo(Missed.CERTAIN);
  }

  @Test
  void aMessageThatIsConfirmedAfterItsTopicWasDeletedIsAGap() {
    Bookmark bookmark = bookmark();
    Engine.Answer answer = engine.send("t", Message.of("m"));
    engine.broker.admin().delete("t");
    engine.settle();

    assertThat(answer.confirmation).isNotNull();
    assertThat(missed(bookmark, "t")).isEqualTo(Missed.CERTAIN);
  }

  @Test
  void expiredTopicsAreAGapUntilTheyAreForgottenAndThenAPossibleOne() {
    engine = Engine.on(BrokerConfig.defaults(1 << 20), log);
    Bookmark bookmark = bookmark();
    engine.publish(
        "first", Message.builder("m").createdMillis(engine.time.wall().toEpochMilli()).build());
    for (int i = 0; i < 4; i++) {
      engine.advance(Duration.ofDays(8));
    }
    assertThat(engine.broker.hasTopic("first")).isFalse();
    assertThat(missed(bookmark, "first")).isEqualTo(Missed.CERTAIN);

    for (int i = 0; i < 3_000; i++) {
      engine.publish("reply/" + i, Engine.qos0("m"));
    }

    assertThat(missed(bookmark, "first")).isEqualTo(Missed.POSSIBLE);
    assertThat(missed(bookmark(), "first")).isEqualTo(Missed.NONE);
  }

  @Test
  void aBookmarkAmongAnOlderReleasesMessagesIsAPossibleGap() {
    open(
        new MemoryLog(
            List.of(
                new LogRecord.TopicCreated(1, "t", TopicOptions.defaults()),
                new LogRecord.Publish(1, 0, 0, 0, 0, List.of(Message.of("a"), Message.of("b"))))));
    checkpoint();
    open(log.crashAfterCheckpoint());
    Bookmark live = bookmark();

    assertThat(missed(live, "t")).isEqualTo(Missed.NONE);
    assertThat(missed(new Bookmark(live.epoch, new ArrivalMark(0, 0, 0)), "t"))
        .isEqualTo(Missed.NONE);
    assertThat(missed(new Bookmark(live.epoch, new ArrivalMark(0, 1, 0)), "t"))
        .isEqualTo(Missed.POSSIBLE);
  }

  /** The entry is that of the journal's fixture for format level 5. */
  @Test
  void readsTheFirstVersionOfItsEntry() {
    byte[] entry =
        HexFormat.of()
            .parseHex(
                "01000000000000002a00000000000000000100000000000000070000000000000000"
                    + "00000000000000290000000000000005010000000161");
    open(new MemoryLog(List.of(new LogRecord.TablePut("epochs", "run", Message.of(entry)))));

    assertThat(missed(new Bookmark(7, new ArrivalMark(41, 5, 1)), "a")).isEqualTo(Missed.CERTAIN);
    assertThat(missed(new Bookmark(7, new ArrivalMark(41, 6, 1)), "a")).isEqualTo(Missed.NONE);
    assertThat(missed(new Bookmark(9, new ArrivalMark(41, 6, 1)), "a")).isEqualTo(Missed.POSSIBLE);
  }

  /** Topic a has lost only QoS 0 messages, and topic b was deleted. */
  @Test
  void readsTheSecondVersionOfItsEntry() {
    byte[] entry =
        HexFormat.of()
            .parseHex(
                "02000000000000002a00000000000000000100000000000000070000000000000000"
                    + "00000000000000290000000000000005030000000161"
                    + "00000000000000280000000000000005010000000162");
    open(new MemoryLog(List.of(new LogRecord.TablePut("epochs", "run", Message.of(entry)))));
    var finished = new ArrivalMark(39, 0, 1);
    var before = new ArrivalMark(41, 5, 1);
    var after = new ArrivalMark(41, 6, 1);

    assertThat(epochs().resume(7, finished, before, "a").missed()).isEqualTo(Missed.CERTAIN);
    assertThat(epochs().resume(7, finished, after, "a").missed()).isEqualTo(Missed.NONE);
    assertThat(epochs().resume(7, finished, after, "b").missed()).isEqualTo(Missed.CERTAIN);
  }

  @Test
  void trustsTheLast64Runs() {
    Bookmark first = bookmark();
    for (int run = 2; run <= 65; run++) {
      stopAndStart();
      bookmark();
      assertThat(missed(first, "t")).isEqualTo(run <= 64 ? Missed.NONE : Missed.POSSIBLE);
    }
  }

  @Test
  void storesOneEntryARunOnceItHasIssuedABookmark() {
    checkpoint();
    stopAndStart();
    assertThat(log.records()).noneMatch(LogRecord.TablePut.class::isInstance);

    bookmark();
    bookmark();
    assertThat(log.records()).filteredOn(LogRecord.TablePut.class::isInstance).hasSize(1);
    open(log.crash(0));
    bookmark();
    assertThat(log.records()).filteredOn(LogRecord.TablePut.class::isInstance).hasSize(2);
  }

  @Test
  void aForeignBookmarkIsLoweredToTheStartOfTheRunAndStillFindsDeletedTopics() {
    long foreign = bookmark().epoch + 1;
    long start = engine.services().arrivals().start();
    engine.publish("t", "m");
    engine.broker.admin().delete("t");

    var mark = new ArrivalMark(start, 3, start + 9);
    Epochs.Resumption resumed = epochs().resume(foreign, mark, mark, "t");
    assertThat(resumed.mark()).isEqualTo(new ArrivalMark(start, Long.MAX_VALUE, start));
    assertThat(resumed.missed()).isEqualTo(Missed.CERTAIN);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void aDeletedTopicWithSeveralPartitionsIsAPossibleGap(int partition) {
    engine.broker.admin().create("t", TopicOptions.defaults().withPartitions(3));
    BrokerTopic topic = engine.broker.topic("t");
    Bookmark before = bookmark();
    assertThat(topic.publishAtOnce(topic.partitions().get(partition), List.of(Engine.qos0("m"))))
        .isTrue();
    Bookmark after = bookmark();
    engine.broker.admin().delete("t");

    assertThat(missed(before, "t")).isEqualTo(Missed.POSSIBLE);
    assertThat(missed(after, "t")).isEqualTo(Missed.NONE);
  }

  @Test
  void aDeletedRestingTopicIsAGapUpToItsLastMessage() {
    long epoch = bookmark().epoch;
    engine.publish("t", Message.of("a"), Message.of("b"));
    long batch = engine.services().arrivals().last();
    epochs().deleted(engine.broker.topic("t").partitions().getFirst().recovery().row());

    assertThat(missed(new Bookmark(epoch, new ArrivalMark(batch, 1, batch)), "t"))
        .isEqualTo(Missed.CERTAIN);
    assertThat(missed(new Bookmark(epoch, new ArrivalMark(batch, 2, batch)), "t"))
        .isEqualTo(Missed.NONE);
  }

  @Test
  void theEndOfAnOlderReleasesMessagesStaysFixedAfterACheckpoint() {
    open(
        new MemoryLog(
            List.of(
                new LogRecord.TopicCreated(1, "t", TopicOptions.defaults()),
                new LogRecord.Publish(1, 0, 0, 0, 0, List.of(Message.of("a"))))));
    long end = engine.services().arrivals().start();
    checkpoint();
    open(log.crashAfterCheckpoint());
    long epoch = bookmark().epoch;

    assertThat(missed(new Bookmark(epoch, new ArrivalMark(end - 1, 0, end)), "t"))
        .isEqualTo(Missed.POSSIBLE);
    assertThat(missed(new Bookmark(epoch, new ArrivalMark(end, 0, end)), "t"))
        .isEqualTo(Missed.NONE);
  }

  @Test
  void aLeaderStoresItsEntryAtOnceAndItsCleanStopIsNotTrusted() {
    open(new MemoryLog().replicated());
    assertThat(log.records()).anyMatch(LogRecord.TablePut.class::isInstance);
    Bookmark bookmark = bookmark();
    stopAndStart();

    assertThat(missed(bookmark, "t")).isEqualTo(Missed.POSSIBLE);
  }
}
