package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.BacklogFixture;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Expiry and age of a backlog that is only in the log, while its reader is absent or stalled. */
class BacklogHeadTest extends BacklogFixture {
  private static final Duration TTL = Duration.ofSeconds(60);
  private static final int MANY = 3_000;

  private Message.Builder message(int number) {
    return Message.builder(text(number)).createdMillis(engine.time.wall().toEpochMilli());
  }

  private void publish(String topic, Message.Builder message) {
    assertThat(engine.publish(topic, message.build()).refusal).isNull();
  }

  private void publish(int from, int to, Duration ttl) {
    for (int i = from; i < to; i++) {
      publish("t", ttl.isZero() ? message(i) : message(i).ttl(ttl));
    }
  }

  /** Lets time pass, and then gives the paced reads two seconds of small steps. */
  private void pass(Duration time) {
    engine.advance(time);
    for (int i = 0; i < 100; i++) {
      engine.advance(Duration.ofMillis(20));
    }
  }

  /** Restarts from a checkpoint, which leaves every message in the log. */
  private void restart() {
    engine.checkpoint().begin(true);
    pass(Duration.ZERO);
    engine = Engine.on(engine.config, log().crashAfterCheckpoint(), engine.time);
  }

  private long ageSeconds() {
    return stats("t").positions().getFirst().oldestUnsettled().toSeconds();
  }

  private void absentGroup() {
    engine.reader("t", GROUP).close();
  }

  @Test
  void expiredMessagesLeaveAnAbsentGroupAndTheLogNoLongerNeedsThem() {
    absentGroup();
    publish(0, MANY, TTL);
    publish(MANY, 2 * MANY, TTL.multipliedBy(2));
    pass(TTL.minusSeconds(3));
    assertThat(stats("t").lag()).isEqualTo(2 * MANY);

    pass(Duration.ofSeconds(2));
    assertThat(stats("t").lag()).isEqualTo(MANY);
    assertThat(stats("t").expired()).isEqualTo(MANY);
    assertThat(stats("t").dropped()).isZero();
    assertThat(engine.services().pages().usedBytes()).isZero();
    var partition = engine.topics().all().iterator().next().partitions().getFirst();
    assertThat(partition.need(0, MANY - 1)).isNotEqualTo(partition.need(MANY, MANY));
    same(drain(engine.reader("t", GROUP)), range(MANY, 2 * MANY));
  }

  @Test
  void aReadDuringWhichTheMachineWasSuspendedDelaysTheNextOnlyBriefly() {
    absentGroup();
    publish(0, MANY, TTL);
    restart();
    engine.time.advance(TTL);
    List<Runnable> reads = new ArrayList<>();
    log().readOn(reads::add);
    pass(Duration.ofSeconds(1));
    assertThat(stats("t").lag()).isEqualTo(MANY);
    engine.time.advance(Duration.ofHours(1));
    log().readOn(Runnable::run);
    reads.forEach(Runnable::run);
    engine.settle();
    pass(Duration.ofSeconds(5));
    assertThat(stats("t").lag()).isZero();
  }

  @Test
  void expiredMessagesLeaveAStalledConsumerWhichKeepsThoseInFlight() {
    Reader stalled = engine.reader("t", GROUP);
    publish(0, MANY, Duration.ofSeconds(10));
    stalled.poll(10);
    List<Got> held = stalled.poll(10);
    long inFlight = stats("t").inFlight();
    assertThat(held).isNotEmpty();
    publish(MANY, MANY + 5, Duration.ZERO);
    pass(Duration.ofSeconds(10));
    assertThat(stats("t").lag()).isEqualTo(inFlight + 5);
    assertThat(stats("t").expired()).isEqualTo(MANY - inFlight);
    stalled.close();
    same(drain(engine.reader("t", GROUP)), range(MANY, MANY + 5));
  }

  @Test
  void expiredMessagesLeaveAnOfflineSessionOnSeveralTopics() {
    Reader session = engine.setReader("device", "site/#");
    Subscription subscription = session.consumer.subscription;
    session.close();
    for (int i = 0; i < MANY; i++) {
      publish("site/" + i % 10, message(i).ttl(TTL));
    }
    publish("site/3", message(MANY));
    pass(TTL);
    assertThat(subscription.lag()).isOne();
    same(drain(engine.setReader("device", "site/#")), List.of(MANY));
  }

  @Test
  void theTopicsOfAPatternGoOnceTheirMessagesHaveExpiredAfterARestart() {
    engine.reader("chords/+", GROUP).close();
    for (int i = 0; i < 40; i++) {
      publish("chords/" + i, message(i).ttl(TTL));
    }
    publish("chords/lasting", message(40));
    restart();
    pass(TTL);
    pass(Duration.ofDays(30));
    pass(Duration.ofMinutes(2));
    assertThat(engine.topics().all().stream().map(topic -> topic.name()))
        .containsExactly("chords/lasting");
  }

  @Test
  void aBoundedTopicTakesMessagesAgainAfterARestart() {
    var bounded = TopicOptions.defaults().withRetention(Retention.ofMessages(10), WhenFull.FAIL);
    engine.broker.admin().create("t", bounded);
    absentGroup();
    publish(0, 10, TTL);
    restart();
    assertThat(engine.publish("t", "refused").refusal).isNotNull();
    pass(TTL);
    publish(10, 20, TTL);
  }

  @Test
  void nothingIsReadWhileNothingIsDue() {
    absentGroup();
    publish(0, MANY, Duration.ofHours(1));
    pass(Duration.ofMinutes(1));
    assertThat(log().reads()).isZero();

    restart();
    assertThat(log().reads()).as("during the start").isZero();
    for (int minute = 0; minute < 30; minute++) {
      pass(Duration.ofMinutes(1));
    }
    assertThat(log().messagesRead()).isOne();
  }

  @Test
  void aMessageWithoutATtlKeepsThoseBehindItAsInMemory() {
    absentGroup();
    publish(0, 100, TTL);
    publish(100, 101, Duration.ZERO);
    publish(101, MANY, TTL);
    pass(TTL);
    assertThat(stats("t").expired()).isEqualTo(100);
    int reads = log().reads();
    pass(Duration.ofDays(1));
    assertThat(log().reads()).isEqualTo(reads);
    same(drain(engine.reader("t", GROUP)), List.of(100));
  }

  @Test
  void aTopicsNewTtlAppliesToItsBacklogInTheLog() {
    engine.broker.admin().create("t", TopicOptions.defaults());
    absentGroup();
    publish(0, 10, Duration.ZERO);
    restart();
    pass(TTL);
    engine.broker.admin().alter("t", TopicOptions.defaults().withDefaultTtl(TTL));
    pass(Duration.ofSeconds(1));
    assertThat(stats("t").expired()).isEqualTo(10);
  }

  @Test
  void aFilteredMessageDoesNotCountAsExpired() {
    engine.reader("t", GROUP.withFilter("key == 'wanted'")).close();
    for (int i = 0; i < MANY; i++) {
      publish("t", message(i).ttl(TTL).key(i % 3 == 0 ? "wanted" : "other"));
    }
    pass(TTL);
    assertThat(stats("t").lag()).isZero();
    assertThat(stats("t").expired()).isEqualTo(MANY / 3);
  }

  @Test
  void qos0MessagesThatTheLogLacksCountAsDropped() {
    absentGroup();
    for (int i = 0; i < MANY; i++) {
      publish("t", message(i).ttl(TTL).qos(i % 3 == 1 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE));
    }
    pass(TTL);
    assertThat(stats("t").lag()).isZero();
    assertThat(stats("t").dropped()).isBetween(1L, MANY / 3L);
    assertThat(stats("t").expired()).isEqualTo(MANY - stats("t").dropped());
  }

  @Test
  void anAcknowledgedMessageDoesNotKeepExpiredOnesBehindIt() {
    Reader reader = engine.reader("t", GROUP);
    publish(0, 1, TTL);
    publish(1, 2, Duration.ZERO);
    publish(2, 3, TTL);
    reader.ack(reader.poll(3).get(1));
    restart();
    pass(TTL);
    assertThat(stats("t").lag()).isZero();
    assertThat(stats("t").expired()).isEqualTo(2);
  }

  @Test
  void aRunningJobOutlastsItsTtlAcrossARestart() {
    Reader worker = engine.reader("t", SubscribeOptions.group("g").forJobs());
    publish(0, 1, Duration.ofSeconds(5));
    worker.poll(1);
    worker.poll(1);
    assertThat(stats("t").inFlight()).isOne();
    restart();
    pass(Duration.ofSeconds(10));
    assertThat(stats("t").expired()).isZero();
    Reader back = engine.reader("t", SubscribeOptions.group("g").forJobs());
    var claimed = back.consumer.resume(List.of(new ConsumerState.Running("t", 0, 0, 1)));
    pass(Duration.ZERO);
    assertThat(claimed.resultNow()).containsExactly(1);
  }

  @Test
  void aJumpOfTheSystemClockExpiresNothing() {
    absentGroup();
    publish(0, 10, Duration.ofSeconds(5));
    publish(10, MANY, TTL);
    engine.time.jumpWall(Duration.ofDays(365));
    pass(Duration.ofSeconds(10));
    assertThat(log().reads()).isPositive();
    assertThat(stats("t").expired()).isEqualTo(10);
    assertThat(ageSeconds()).isEqualTo(12);
    pass(TTL);
    assertThat(stats("t").expired()).isEqualTo(MANY);
  }

  @Test
  void aJumpThatIsCorrectedExpiresNothingOfAnEarlierRun() {
    absentGroup();
    publish(0, 10, TTL);
    restart();
    pass(Duration.ofSeconds(1));
    engine.time.jumpWall(Duration.ofDays(365));
    pass(Duration.ofSeconds(10));
    engine.time.jumpWall(Duration.ofDays(-365));
    same(drain(engine.reader("t", GROUP)), range(0, 10));
  }

  @Test
  void aDelayedMessageStaysUntilItsOwnTtlEnds() {
    absentGroup();
    publish("t", message(MANY).delay(Duration.ofSeconds(30)).ttl(Duration.ofHours(1)));
    publish(0, MANY, TTL);
    restart();
    pass(TTL);
    assertThat(stats("t").expired()).isEqualTo(MANY);
    same(drain(engine.reader("t", GROUP)), List.of(MANY));
  }

  @Test
  void theOutcomeIsRecordedAndNoDeadLetterIsMade() {
    absentGroup();
    publish(0, 10, TTL);
    restart();
    pass(TTL);
    restart();
    Reader back = engine.reader("t", GROUP);
    Subscription group = back.consumer.subscription;
    assertThat(group.lock.call(() -> group.cursors().getFirst().whyPassedOver(9)))
        .isEqualTo(Outcome.EXPIRED);
    assertThat(engine.topics().all()).hasSize(1);
  }

  @Test
  void keysKeepTheirOrderAcrossAnExpiredRun() {
    Reader stalled = engine.reader("t", GROUP);
    for (int i = 0; i < MANY; i++) {
      Duration ttl = Duration.ofSeconds(i == 0 || i >= MANY - 10 ? 3_600 : 10);
      publish("t", message(i).key("k").ttl(ttl));
    }
    stalled.poll(1);
    stalled.poll(1);
    pass(Duration.ofSeconds(10));
    assertThat(stats("t").lag()).isEqualTo(11);
    Reader other = engine.reader("t", GROUP);
    assertThat(drain(other)).isEmpty();
    stalled.close();
    assertThat(drain(other)).hasSize(11).startsWith(0).isSorted();
  }

  @Test
  void aStalledSubscriberIsToldOfTheGap() {
    SubscribeOptions options = SubscribeOptions.unnamed();
    Reader reader = engine.reader("t", options);
    reader.consumer.expectReports();
    SubscriberState state = SubscriberState.of(reader.consumer, options, true);
    state.begin(new StartPosition.Latest(), engine.services().arrivals().next());
    publish(0, MANY, TTL);
    pass(TTL);
    assertThat(stats("t").expired()).isEqualTo(MANY);
    List<Boolean> certain = new ArrayList<>();
    state.poll(
        (cursor, offset, attempt, qos, message) -> true,
        gap -> certain.add(gap.isCertain()),
        1,
        false);
    assertThat(certain).containsExactly(true);
  }

  @Test
  @Tag("expects:journal_listener_failed")
  void aReadThatThrowsDoesNotEndTheReads() {
    absentGroup();
    publish(0, 10, TTL);
    restart();
    log()
        .readOn(read -> {
          throw new IllegalStateException("no reading thread");
        });
    Cursor cursor = absentCursor();
    cursor.enforce(MemoryPressure.NONE);
    long failures = Supervisor.taskFailures();
    engine.services().reads().paced().round();
    assertThat(Supervisor.taskFailures()).isEqualTo(failures + 1);
    log().readOn(Runnable::run);
    pass(TTL);
    assertThat(stats("t").expired()).isEqualTo(10);
    assertThat(engine.services().pages().usedBytes()).isZero();
  }

  private Cursor absentCursor() {
    Subscription group = engine.subscriptions().all().iterator().next();
    return group.lock.call(() -> group.cursors().getFirst());
  }

  @Test
  void aMessageFromBeforeTheClockWasSetBackStaysAndIsRarelyRead() {
    absentGroup();
    publish("t", message(0).ttl(Duration.ofSeconds(5)));
    restart();
    engine.time.jumpWall(Duration.ofDays(-1));
    restart();
    for (int i = 0; i < 30; i++) {
      pass(Duration.ofSeconds(10));
    }
    assertThat(log().reads()).isOne();
    same(drain(engine.reader("t", GROUP)), List.of(0));
  }

  @Test
  void messagesFromAClockThatIsBehindStayForTheFirstOnesTtl() {
    absentGroup();
    for (int i = 0; i < MANY; i++) {
      publish(
          "t",
          message(i).createdMillis(engine.time.wall().minusSeconds(3_600).toEpochMilli()).ttl(TTL));
    }
    pass(TTL.minusSeconds(3));
    assertThat(stats("t").lag()).isEqualTo(MANY);
    pass(Duration.ofSeconds(2));
    assertThat(stats("t").expired()).isEqualTo(MANY);
  }

  @Test
  void damagedMessagesAreNotGivenUpForAnAbsentReader() {
    absentGroup();
    publish(0, 10, TTL);
    restart();
    log().damage(4);
    pass(TTL);
    assertThat(stats("t").expired()).isEqualTo(4);
    assertThat(stats("t").lag()).isEqualTo(6);
    int reads = log().reads();
    pass(TTL);
    assertThat(log().reads()).isEqualTo(reads);
  }

  @Test
  void aFailedReadIsRepeatedLater() {
    absentGroup();
    publish(0, 10, TTL);
    restart();
    log().failReadsWith(new BlipException.StorageFailed("a bad sector"));
    pass(TTL);
    assertThat(stats("t").lag()).isEqualTo(10);
    assertThat(engine.services().pages().usedBytes()).isZero();
    log().failReadsWith(null);
    pass(Duration.ofSeconds(30));
    assertThat(stats("t").expired()).isEqualTo(10);
  }

  @Test
  void aPageThatArrivesAfterASeekSkipsNothing() {
    Reader reader = engine.reader("t", GROUP);
    publish(0, 5, Duration.ZERO);
    drain(reader);
    publish(5, 10, TTL);
    restart();
    Queue<Runnable> reads = new ArrayDeque<>();
    log().readOn(reads::add);
    pass(TTL);
    assertThat(reads).hasSize(1);
    log().readOn(Runnable::run);
    Reader back = engine.reader("t", GROUP);
    back.consumer.seek(new StartPosition.Earliest());
    reads.remove().run();
    same(drain(back), range(0, 5));
  }

  @Test
  void readsArePacedAndALongBacklogDoesNotWaitForTheShortOnes() {
    engine = Engine.on(Engine.defaults(), log().crash(0));
    engine.reader("short/+", GROUP).close();
    for (int i = 0; i < 500; i++) {
      publish("short/" + i, message(i));
    }
    absentGroup();
    publish(0, 300, Duration.ofSeconds(5));
    restart();
    Queue<Runnable> reads = new ArrayDeque<>();
    log().readOn(reads::add);
    pass(Duration.ofSeconds(5));
    assertThat(reads).hasSize(16);
    for (int batch = 0; batch < 8; batch++) {
      while (!reads.isEmpty()) {
        reads.remove().run();
      }
      engine.advance(Duration.ofMillis(batch == 0 ? 2_000 : 20));
    }
    assertThat(stats("t").expired()).isEqualTo(300);
    assertThat(log().reads()).isLessThan(200);
  }

  @Test
  void theAgeIsRightAfterARestartAndAfterExpiry() {
    absentGroup();
    publish(0, 10, TTL);
    engine.advance(Duration.ofSeconds(20));
    publish(10, 20, Duration.ZERO);
    restart();
    pass(Duration.ofSeconds(6));
    assertThat(ageSeconds()).isEqualTo(30);
    pass(Duration.ofSeconds(38));
    assertThat(ageSeconds()).isEqualTo(50);
  }

  @Test
  void theAgeIsRightAfterARetentionHasRemovedOlderMessages() {
    var retention = Retention.ofMessages(MANY);
    engine.broker.admin().create("t", TopicOptions.defaults().withRetention(retention));
    absentGroup();
    publish(0, MANY, Duration.ZERO);
    engine.advance(Duration.ofSeconds(100));
    publish(MANY, 2 * MANY, Duration.ZERO);
    pass(Duration.ofSeconds(8));
    assertThat(ageSeconds()).isEqualTo(10);
    assertThat(stats("t").dropped()).isEqualTo(MANY);
  }
}
