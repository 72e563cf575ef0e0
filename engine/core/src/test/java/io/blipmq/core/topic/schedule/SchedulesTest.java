package io.blipmq.core.topic.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.Schedules;
import io.blipmq.core.Engine;
import io.blipmq.core.ManualTime;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.port.LogRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Recurring jobs, with the clock and the log in the test's hands. */
class SchedulesTest {
  private static final Schedule MINUTELY = Schedule.of("m", "* * * * *", "jobs", Message.of("go"));

  private final ManualTime time = new ManualTime(1);
  private final Instant start = time.wall();
  private MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(Engine.defaults(), log, time);

  /** Calls a method that waits for the log, and answers for the log meanwhile. */
  private boolean change(Function<Schedules, Boolean> change) {
    var done = CompletableFuture.supplyAsync(() -> change.apply(engine.broker.schedules()));
    await()
        .pollInterval(Duration.ofMillis(1))
        .pollInSameThread()
        .until(() -> !log.answer() && done.isDone());
    log.settle();
    return done.join();
  }

  private boolean declare(Schedule schedule) {
    return change(schedules -> schedules.declare(schedule));
  }

  private void restart(MemoryLog left, Duration down) {
    time.advance(down);
    log = left;
    engine = Engine.on(Engine.defaults(), log, time);
  }

  private void run(Duration duration) {
    for (long i = 0; i < duration.toSeconds(); i++) {
      engine.advance(Duration.ofSeconds(1));
    }
  }

  /** Lets the schedule publish all that it owes, in well under a second. */
  private void catchUp() {
    for (int i = 0; i < 200; i++) {
      engine.advance(Duration.ofMillis(1));
    }
  }

  private List<Message> stored() {
    return log.records().stream()
        .flatMap(r -> r instanceof LogRecord.Publish p ? p.messages().stream() : Stream.empty())
        .toList();
  }

  /** The due times of all stored messages, in minutes from the start. */
  private List<Long> minutes() {
    return stored().stream()
        .map(message -> Instant.parse(message.headers().get(Schedule.TIME_HEADER).orElseThrow()))
        .map(due -> Duration.between(start, due).toMinutes())
        .toList();
  }

  private static List<Long> range(long first, long last) {
    return Stream.iterate(first, minute -> minute <= last, minute -> minute + 1).toList();
  }

  private ScheduleStatus status() {
    return engine.broker.schedules().find("m").orElseThrow();
  }

  @Test
  void eachDueTimeHasOneMessageWhereverTheBrokerIsKilled() {
    for (int seed = 0; seed < 30; seed++) {
      Random random = new Random(seed);
      restart(new MemoryLog(), Duration.ZERO);
      long first = Duration.between(start, time.wall()).toMinutes() + 1;
      declare(MINUTELY.withCatchUp(Duration.ofDays(1)));
      for (int step = 0; step < 400; step++) {
        switch (random.nextInt(20)) {
          case 0 -> {
            MemoryLog left = log.crash(random.nextInt(3));
            Duration down = Duration.ofSeconds(random.nextInt(300));
            restart(random.nextBoolean() ? left : left.crashAfterCheckpoint(), down);
          }
          case 1 -> log.checkpointDue(random.nextBoolean());
          case 2, 3, 4, 5, 6, 7 -> {
            time.advance(Duration.ofSeconds(random.nextInt(20)));
            engine.broker.runTimers();
          }
          default -> log.answer();
        }
      }
      log.settle();
      while (!status().next().isAfter(time.wall())) {
        engine.advance(Duration.ofMillis(10));
      }

      assertThat(minutes())
          .as("seed " + seed)
          .isEqualTo(range(first, Duration.between(start, time.wall()).toMinutes()));
    }
  }

  /** Subscribers get no new messages during a stop, so they would miss this one. */
  @Test
  void aTimeThatIsDueDuringAStopIsPublishedAfterTheRestart() {
    declare(MINUTELY);
    engine.broker.beginDrain();
    run(Duration.ofSeconds(61));
    assertThat(minutes()).isEmpty();

    restart(log.crash(0), Duration.ZERO);
    catchUp();

    assertThat(minutes()).containsExactly(1L);
  }

  @Test
  void missedTimesOfTheLastHourAreCaughtUp() {
    declare(MINUTELY);
    restart(log.crash(0), Duration.ofHours(5).plusSeconds(10));
    catchUp();

    assertThat(minutes()).isEqualTo(range(241, 300));
  }

  @Test
  void theLatestMissedTimeIsCaughtUpHoweverOld() {
    declare(Schedule.of("m", "0 3 * * *", "jobs", Message.of("")));
    restart(log.crash(0), Duration.ofDays(20_000).plusHours(12));
    catchUp();

    assertThat(minutes()).containsExactly(Duration.ofDays(20_000).plusHours(3).toMinutes());
  }

  @Test
  void declaringAgainAfterARestartChangesNothing() {
    Message message =
        Message.builder("go").key("k").header("a", "b").ttl(Duration.ofHours(1)).build();
    Schedule schedule = Schedule.of("m", "* * * * *", "jobs", message).withZone("Asia/Tokyo");
    assertThat(declare(schedule)).isTrue();
    restart(log.crash(0), Duration.ofSeconds(130));
    int records = log.records().size();

    assertThat(declare(schedule)).isFalse();

    assertThat(log.records()).hasSize(records);
    catchUp();
    assertThat(minutes()).containsExactly(1L, 2L);
  }

  @Test
  void aNewMessageKeepsMissedTimesAndANewExpressionBeginsNow() {
    declare(MINUTELY);
    restart(log.crash(0), Duration.ofSeconds(130));
    declare(Schedule.of("m", "* * * * *", "jobs", Message.of("new")));
    catchUp();
    restart(log.crash(0), Duration.ofMinutes(5));
    declare(Schedule.of("m", "*/2 * * * *", "jobs", Message.of("even")));
    run(Duration.ofMinutes(1));

    assertThat(minutes()).containsExactly(1L, 2L, 8L);
    assertThat(stored()).extracting(Message::text).containsExactly("new", "new", "even");
  }

  @Test
  void aClockThatIsSetBackRepeatsNothingAndIsExplained() {
    declare(MINUTELY);
    run(Duration.ofSeconds(310));
    time.jumpWall(Duration.ofMinutes(-4));
    assertThat(findings()).containsExactly("schedule-ahead-of-clock", "schedule-unread");
    run(Duration.ofMinutes(6));

    assertThat(minutes()).isEqualTo(range(1, 7));
  }

  @Test
  void aRefusedMessageIsExplainedAndPublishedLater() {
    declare(MINUTELY);
    run(Duration.ofSeconds(70));
    log.refuseAtOnce(new BlipException.StorageFull("the disk is full"));
    run(Duration.ofMinutes(2));
    assertThat(status().problem()).contains("the disk is full");
    assertThat(findings()).containsExactly("schedule-refused", "schedule-unread");

    log.refuseAtOnce(null);
    run(Duration.ofSeconds(5));

    assertThat(minutes()).isEqualTo(range(1, 3));
    assertThat(findings()).containsExactly("schedule-unread");
  }

  @Test
  void aChangeThatTheLogRefusesIsNotMade() {
    declare(MINUTELY);
    Schedules schedules = engine.broker.schedules();
    log.refuseAtOnce(new BlipException.StorageFull("full"));

    assertThatThrownBy(() -> schedules.declare(MINUTELY.withZone("Asia/Tokyo")))
        .isInstanceOf(BlipException.StorageFull.class);
    assertThatThrownBy(() -> schedules.delete("m")).isInstanceOf(BlipException.StorageFull.class);

    log.refuseAtOnce(null);
    log.checkpointDue(true);
    run(Duration.ofSeconds(70));
    restart(log.crashAfterCheckpoint(), Duration.ZERO);
    assertThat(status().schedule()).isEqualTo(MINUTELY);
  }

  @Test
  void aDeletedScheduleStaysDeletedAndGivesItsMemoryBack() {
    engine.publish("jobs", Engine.qos0("makes the topic"));
    long before = engine.broker.budget().state().usedBytes();
    declare(MINUTELY);
    run(Duration.ofSeconds(70));

    assertThat(change(schedules -> schedules.delete("m"))).isTrue();

    assertThat(engine.broker.budget().state().usedBytes()).isEqualTo(before);
    run(Duration.ofMinutes(2));
    restart(log.crash(0), Duration.ofMinutes(2));
    catchUp();
    assertThat(minutes()).containsExactly(1L);
  }

  @Test
  void aPublisherWhoCopiesTheHeadersDoesNotMoveTheSchedule() {
    declare(MINUTELY);
    engine.publish(
        "jobs",
        Message.builder("copy")
            .header(Schedule.NAME_HEADER, "m")
            .header(Schedule.TIME_HEADER, "2100-01-01T00:00:00Z")
            .build());
    restart(log.crash(0), Duration.ZERO);

    assertThat(status().next()).isEqualTo(start.plusSeconds(60));
  }

  private List<String> findings() {
    return engine.broker.explainer().broker().findings().stream().map(Finding::code).toList();
  }

  @Test
  void aPauseOutlastsRestartsAndDeclarationsAndIsNotCaughtUpOn() {
    declare(MINUTELY);
    run(Duration.ofSeconds(61));
    assertThat(change(schedules -> schedules.pause("m"))).isTrue();
    run(Duration.ofMinutes(2));
    restart(log.crash(0), Duration.ofMinutes(1));
    declare(MINUTELY.withCatchUp(Duration.ofDays(1)));
    run(Duration.ofMinutes(1));
    assertThat(engine.broker.schedules().find("m").orElseThrow().paused()).isTrue();
    assertThat(change(schedules -> schedules.resume("m"))).isTrue();
    run(Duration.ofMinutes(1));
    assertThat(minutes()).containsExactly(1L, 6L);
    assertThat(change(schedules -> schedules.pause("other"))).isFalse();
  }

  @Test
  void runningNowLeavesTheDueTimesAlone() {
    declare(MINUTELY);
    assertThat(change(schedules -> schedules.runNow("m"))).isTrue();
    assertThat(engine.broker.schedules().find("m").orElseThrow().last()).isEmpty();
    run(Duration.ofSeconds(61));
    assertThat(minutes()).containsExactly(0L, 1L);
  }

  @Test
  void aScheduledMessageCanBeRetained() {
    declare(
        Schedule.of(
            "m", "* * * * *", "jobs", Message.builder("go").header("blip-retain", "1").build()));
    run(Duration.ofSeconds(61));
    assertThat(engine.broker.admin().retained("#", "", 10))
        .extracting(entry -> entry.getKey() + "=" + entry.getValue().text())
        .containsExactly("jobs=go");
    restart(log.crash(0), Duration.ZERO);
    catchUp();
    assertThat(minutes()).containsExactly(1L);
  }
}
