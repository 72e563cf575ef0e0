package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lifetimes count from the broker's own times, wherever a message is. */
final class ReceiptTimeTest extends BacklogFixture {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration DAY = Duration.ofDays(1);
  private static final int COUNT = 40;
  private static final SubscribeOptions EARLIEST =
      SubscribeOptions.unnamed().from(new StartPosition.Earliest()).withPrefetch(50);

  enum Place {
    MEMORY,
    LOG,
    REPLAYED,
    CHECKPOINT
  }

  private void moveTo(Place place) {
    switch (place) {
      case MEMORY -> {}
      case LOG -> engine.topics().require("t").maintain(MemoryPressure.OUT);
      case REPLAYED -> reboot(Duration.ZERO);
      case CHECKPOINT -> {
        engine.broker.checkpoint().begin(true);
        pass(Duration.ZERO);
        engine = Engine.on(engine.config, log().crashAfterCheckpoint(), engine.time);
      }
    }
  }

  private void reboot(Duration clockMoves) {
    engine.time.jumpWall(clockMoves);
    engine = Engine.on(engine.config, log().crash(0), engine.time);
  }

  private void pass(Duration time) {
    engine.advance(time);
    for (int i = 0; i < 15; i++) {
      engine.advance(Duration.ofMillis(200));
    }
  }

  private void create(TopicOptions options) {
    engine.broker.admin().create("t", options);
    engine.reader("t", GROUP).close();
  }

  private static TopicOptions keeping(Duration age) {
    return TopicOptions.defaults().withRetention(new Retention(0, 0, age));
  }

  private static TopicOptions expiring(Duration ttl) {
    return TopicOptions.defaults().withDefaultTtl(ttl);
  }

  private void publishCreated(Duration fromNow) {
    long created = engine.time.wall().plus(fromNow).toEpochMilli();
    for (int i = 0; i < COUNT; i++) {
      engine.publish("t", Message.builder(text(i)).createdMillis(created + i).build()).confirmed();
    }
  }

  private List<Integer> stored() {
    Engine.Reader reader = engine.reader("t", EARLIEST);
    List<Integer> numbers = drain(reader);
    reader.close();
    return numbers;
  }

  @ParameterizedTest
  @EnumSource
  void anOldCreationTimeShortensNeitherATtlNorARetention(Place place) {
    create(keeping(HOUR).withDefaultTtl(HOUR));
    publishCreated(DAY.negated());
    moveTo(place);
    pass(HOUR.minusMinutes(1));
    same(stored(), range(0, COUNT));
    pass(Duration.ofMinutes(1));
    assertThat(stored()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void theHistoryKeepsABackfillForItsWholeAge(Place place) {
    engine.broker.admin().create("t", TopicOptions.defaults());
    publishCreated(Duration.ofDays(-400));
    moveTo(place);
    pass(Duration.ofDays(6));
    same(stored(), range(0, COUNT));
  }

  @ParameterizedTest
  @EnumSource
  void aFastClockProlongsNothing(Place place) {
    create(expiring(HOUR));
    publishCreated(DAY);
    moveTo(place);
    pass(HOUR);
    assertThat(stored()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aSeekFindsTheCreationTimesOfAFastClock(Place place) {
    create(TopicOptions.defaults());
    Instant time = engine.time.wall().plus(DAY).plusMillis(7);
    publishCreated(DAY);
    moveTo(place);
    var from = EARLIEST.from(new StartPosition.Time(time));
    same(drain(engine.reader("t", from)), range(7, COUNT));
  }

  @ParameterizedTest
  @EnumSource
  void eachPublishOfOneMessageHasItsOwnLifetime(Place place) {
    create(TopicOptions.defaults());
    Message constant = Message.builder(text(0)).ttl(HOUR).build();
    engine.publish("t", constant).confirmed();
    pass(Duration.ofMinutes(50));
    engine.publish("t", constant).confirmed();
    moveTo(place);
    pass(Duration.ofMinutes(50));
    assertThat(drain(engine.reader("t", GROUP))).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource
  void aDelayedMessageAgesFromItsReleaseAndExpiresFromItsReceipt(Place place) {
    create(keeping(HOUR));
    Message.Builder job = Message.builder(text(0)).createdMillis(1).delay(DAY);
    engine.publish("t", job.build()).confirmed();
    engine.publish("t", job.ttl(DAY.plusMinutes(30)).build()).confirmed();
    reboot(Duration.ZERO);
    pass(DAY);
    moveTo(place);
    pass(Duration.ofMinutes(20));
    assertThat(stored()).hasSize(2);
    pass(Duration.ofMinutes(20));
    assertThat(stored()).hasSize(1);
    pass(Duration.ofMinutes(30));
    assertThat(stored()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aChangedTtlAppliesToStoredMessages(Place place) {
    create(expiring(HOUR));
    publish("t", 0, COUNT);
    moveTo(place);
    Engine.Reader reader = engine.reader("t", GROUP);
    reader.ackAll(reader.poll(1));
    reader.ackAll(reader.poll(1));
    long acknowledged = stats("t").acknowledged();
    engine.broker.admin().alter("t", expiring(DAY));
    pass(HOUR.multipliedBy(2));
    same(drain(reader), range((int) acknowledged, COUNT));
    engine.broker.admin().alter("t", expiring(HOUR));
    assertThat(stored()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRaisedTtlAppliesToMessagesThatAwaitARetry(boolean journaled) {
    engine = journaled ? engine : Engine.inMemory();
    create(expiring(HOUR));
    publish("t", 0, COUNT);
    Engine.Reader reader = engine.reader("t", GROUP);
    reader.poll(COUNT).forEach(got -> reader.nack(got, 2 * HOUR.toMillis()));
    reader.consumer.addCredit(COUNT, 0);
    pass(Duration.ofMinutes(30));
    engine.broker.admin().alter("t", expiring(DAY));
    pass(HOUR);
    assertThat(drain(reader)).isEmpty();
    pass(HOUR);
    assertThat(drain(reader)).containsExactlyInAnyOrderElementsOf(range(0, COUNT));
  }

  @ParameterizedTest
  @EnumSource(names = {"REPLAYED", "CHECKPOINT"})
  void aClockThatStartsAheadDeletesNothingUntilItIsCorrected(Place place) {
    create(keeping(DAY).withDefaultTtl(DAY));
    publish("t", 0, COUNT);
    engine.publish("value", Message.builder("v").retained().ttl(DAY).build()).confirmed();
    engine.broker.checkpoint().begin(true);
    pass(Duration.ZERO);
    engine.time.jumpWall(Duration.ofDays(10));
    MemoryLog left = place == Place.REPLAYED ? log().crash(0) : log().crashAfterCheckpoint();
    engine = Engine.on(engine.config, left, engine.time);
    pass(Duration.ofMinutes(4));
    engine.time.jumpWall(Duration.ofDays(-10));
    pass(Duration.ZERO);
    pass(HOUR);
    same(drain(engine.reader("t", GROUP)), range(0, COUNT));
    assertThat(engine.broker.retained().value("value").confirmed()).isNotNull();
  }

  @Test
  void aRealDowntimeCountsAfterThePause() {
    create(expiring(HOUR));
    publish("t", 0, COUNT);
    reboot(DAY);
    pass(Duration.ofMinutes(4));
    assertThat(stats("t").lag()).isEqualTo(COUNT);
    assertThat(stored()).as("no reader gets an expired message").isEmpty();
    pass(Duration.ofMinutes(1));
    assertThat(stats("t").lag()).isZero();
  }

  @Test
  void thePauseBringsNothingBackThatARetentionHadDeleted() {
    create(keeping(HOUR));
    publish("t", 0, COUNT);
    pass(HOUR.multipliedBy(2));
    reboot(DAY);
    assertThat(stored()).isEmpty();
  }

  @Test
  void deadLettersOutliveTheDefaultTtl() {
    BrokerConfig usual = small();
    var config =
        new BrokerConfig(
            usual.subscriptions(),
            usual.historyMessages(),
            usual.historyAge(),
            usual.maxDeadLetters(),
            HOUR,
            usual.dedupWindow(),
            usual.maxMessageBytes(),
            usual.memoryLimitBytes(),
            usual.createTopics(),
            usual.retainedAllowanceBytes(),
            usual.evictUnreadTopics(),
            0);
    engine = Engine.on(config, new MemoryLog());
    create(TopicOptions.defaults());
    publish("t", 0, 1);
    Engine.Reader worker = engine.reader("t", GROUP);
    Engine.Got got = worker.poll().getFirst();
    worker.consumer.settle(got.cursor(), got.offset(), got.offset(), new Disposition.Reject(""));
    pass(DAY);
    same(drain(engine.reader("$dlq/t/g", EARLIEST)), List.of(0));
  }
}
