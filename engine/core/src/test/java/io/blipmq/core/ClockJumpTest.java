package io.blipmq.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A jump of the system clock expires nothing that is young, and holds back nothing that is due. */
class ClockJumpTest {
  private static final Duration MONTH = Duration.ofDays(30);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ManualTime time = new ManualTime(1);
  private Engine engine = Engine.on(Engine.defaults(), new MemoryLog(), time);

  enum Restart {
    NONE,
    FROM_THE_BEGINNING,
    FROM_A_CHECKPOINT
  }

  private MemoryLog log() {
    return Objects.requireNonNull(engine.log);
  }

  private void restart(Restart how) {
    if (how == Restart.FROM_A_CHECKPOINT) {
      engine.broker.checkpoint().begin(true);
      rounds();
      engine = Engine.on(engine.config, log().crashAfterCheckpoint(), time);
    } else if (how == Restart.FROM_THE_BEGINNING) {
      reboot(Duration.ZERO);
    }
  }

  /** Kills the broker; the next one finds a clock that has moved so far. */
  private void reboot(Duration clockMoves) {
    time.jumpWall(clockMoves);
    engine = Engine.on(engine.config, log().crash(0), time);
  }

  private void jump(Duration by) {
    time.jumpWall(by);
    rounds();
  }

  private void rounds() {
    for (int i = 0; i < 12; i++) {
      engine.advance(Duration.ofMillis(200));
    }
  }

  private void pass(Duration by) {
    engine.advance(by);
    rounds();
  }

  private void publish(String topic, Message.Builder message) {
    engine.publish(topic, message.createdMillis(time.wall().toEpochMilli()).build()).confirmed();
  }

  private void publishWithTtl(String text, Duration ttl) {
    publish("t", Message.builder(text).ttlMillis(ttl.toMillis()));
  }

  private void publishDelayed(String text, Duration delay) {
    publish("t", Message.builder(text).delayMillis(delay.toMillis()));
  }

  private List<String> stored(String topic) {
    var reader =
        engine.reader(topic, SubscribeOptions.unnamed().from(new StartPosition.Earliest()));
    List<String> texts = new ArrayList<>(reader.texts());
    texts.addAll(reader.texts());
    reader.close();
    return texts;
  }

  @ParameterizedTest
  @CsvSource({
    "30, NONE", "30, FROM_THE_BEGINNING", "30, FROM_A_CHECKPOINT",
    "-30, NONE", "-30, FROM_THE_BEGINNING", "-30, FROM_A_CHECKPOINT"
  })
  void aTtlRunsOnThroughAJumpInEitherDirection(int days, Restart how) {
    publishWithTtl("a", HOUR);
    pass(MINUTE.multipliedBy(20));
    jump(Duration.ofDays(days));
    restart(how);
    pass(MINUTE.multipliedBy(39));
    assertThat(stored("t")).as("a minute before its end").containsExactly("a");
    pass(MINUTE);
    assertThat(stored("t")).isEmpty();
  }

  @Test
  void aClockThatFlipsAHundredTimesExpiresNothing() {
    jump(MONTH.negated());
    publishWithTtl("a", HOUR);
    pass(MINUTE);
    for (int i = 0; i <= 100; i++) {
      jump(i % 2 == 0 ? MONTH : MONTH.negated());
    }
    restart(Restart.FROM_A_CHECKPOINT);
    assertThat(stored("t")).containsExactly("a");
    pass(HOUR);
    assertThat(stored("t")).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void historyAndRetentionKeepTheirAge(Restart how) {
    var day = TopicOptions.defaults().withRetention(new Retention(0, 0, Duration.ofDays(1)));
    engine.broker.admin().create("day", day);
    engine.broker.admin().create("t", TopicOptions.defaults());
    for (int i = 0; i < 600; i++) {
      publish("day", Message.builder("m"));
      publish("t", Message.builder("m"));
    }
    jump(MONTH);
    restart(how);
    pass(Duration.ofHours(23));
    assertThat(stored("day")).hasSize(600);
    pass(Duration.ofDays(5));
    restart(Restart.FROM_THE_BEGINNING);
    assertThat(stored("day")).isEmpty();
    assertThat(stored("t")).hasSize(600);
    pass(Duration.ofDays(2));
    restart(Restart.FROM_A_CHECKPOINT);
    assertThat(stored("t")).isEmpty();
  }

  @Test
  void agesIgnoreAClockJumpImmediately() {
    long before = engine.broker.clock().millis();
    time.advance(MINUTE);
    time.jumpWall(MONTH);
    assertThat(engine.broker.clock().ageMillis(before)).isEqualTo(MINUTE.toMillis());
  }

  @Test
  void aJumpJustBeforeAStopIsStored() {
    publishWithTtl("a", HOUR);
    time.jumpWall(MONTH);
    engine.broker.close();
    reboot(Duration.ZERO);
    assertThat(stored("t")).containsExactly("a");
  }

  @Test
  void downtimeCountsOnceTheClockIsCorrected() {
    publishWithTtl("old", HOUR);
    publishWithTtl("lasting", Duration.ofDays(3));
    // The machine is off for two days, and boots with a clock that is a month behind.
    reboot(Duration.ofDays(2).minus(MONTH));
    publishWithTtl("new", HOUR);
    jump(MONTH);
    assertThat(stored("t")).containsExactly("lasting", "new");
    pass(Duration.ofDays(1));
    assertThat(stored("t")).isEmpty();
  }

  @Test
  void aDelayedMessageIsDueAfterASleep() {
    publishDelayed("second", HOUR.multipliedBy(2));
    publishDelayed("first", HOUR);
    publishDelayed("later", HOUR.multipliedBy(4));
    jump(HOUR.multipliedBy(3));
    assertThat(stored("t")).containsExactly("first", "second");
    pass(MINUTE.multipliedBy(59));
    assertThat(stored("t")).hasSize(2);
    pass(MINUTE);
    assertThat(stored("t")).hasSize(3);
  }

  @Test
  void aDelayedMessageIsDueWhenAClockThatBootedBehindIsCorrected() {
    publishDelayed("a", Duration.ofDays(1));
    reboot(Duration.ofDays(2).minus(MONTH));
    rounds();
    assertThat(stored("t")).isEmpty();
    jump(MONTH);
    assertThat(stored("t")).containsExactly("a");
  }

  @Test
  void aClockThatStaysBehindHoldsAMessageForNoMoreThanItsDelay() {
    publishDelayed("a", HOUR);
    reboot(MONTH.negated());
    pass(MINUTE.multipliedBy(59));
    assertThat(stored("t")).isEmpty();
    pass(MINUTE);
    assertThat(stored("t")).containsExactly("a");
  }

  @ParameterizedTest
  @EnumSource
  void aDelayRunsOnWhenTheClockIsSetBack(Restart how) {
    publishDelayed("a", HOUR);
    pass(MINUTE.multipliedBy(30));
    jump(MONTH.negated());
    restart(how);
    pass(MINUTE.multipliedBy(29));
    assertThat(stored("t")).isEmpty();
    pass(MINUTE);
    assertThat(stored("t")).containsExactly("a");
  }

  @Test
  void aClockThatIsSetBackAndCorrectedChangesNothing() {
    publishDelayed("delayed", HOUR);
    publishWithTtl("expiring", HOUR);
    jump(MONTH.negated());
    jump(MONTH);
    restart(Restart.FROM_THE_BEGINNING);
    pass(MINUTE.multipliedBy(59));
    assertThat(stored("t")).containsExactly("expiring");
    pass(MINUTE);
    assertThat(stored("t")).containsExactly("delayed");
  }
}
