package io.blipmq.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.List;

/**
 * Cron expressions. The parser throws only {@link BlipException.InvalidRequest}, and the stored
 * spelling gives the same schedule. Around a change of a zone's offset, each due time is later than
 * the previous one, and does not depend on when the question is asked.
 */
final class CronTarget implements Target {
  private static final Message EMPTY = Message.builder(new byte[0]).build();

  /** These zones change by an hour, by half an hour, at midnight, and by a whole day. */
  private static final List<String> ZONES =
      List.of("Europe/Berlin", "Australia/Lord_Howe", "America/Santiago", "Pacific/Apia");

  private static final List<Instant> BEFORE_CHANGES =
      List.of(Instant.parse("2011-01-01T00:00:00Z"), Instant.parse("2011-10-01T00:00:00Z"));

  @Override
  public List<byte[]> seeds(Seeds repository) throws IOException {
    return repository.literals("engine/api/src/test/java/io/blipmq/api/ScheduleTest.java");
  }

  @Override
  public boolean check(byte[] input) {
    String text = new String(input, UTF_8);
    Schedule schedule;
    try {
      schedule = Schedule.of("s", text, "t", EMPTY);
    } catch (BlipException.InvalidRequest e) {
      return false;
    }
    Schedule stored = Schedule.of("s", schedule.cron(), "t", EMPTY);
    Checks.same(stored, schedule, "the stored spelling gives the same schedule");
    Checks.same(stored.warning(), schedule.warning(), "the stored spelling has the same warning");
    int choice = text.hashCode() >>> 1;
    ZoneId zone = ZoneId.of(ZONES.get(choice % ZONES.size()));
    for (Instant before : BEFORE_CHANGES) {
      ZoneOffsetTransition change = zone.getRules().nextTransition(before);
      checkDueTimes(schedule.withZone(zone), change.getInstant().minusSeconds(choice % 7_201));
    }
    return true;
  }

  private static void checkDueTimes(Schedule schedule, Instant start) {
    Instant time = start;
    for (int i = 0; i < 3; i++) {
      Instant due = schedule.nextAfter(time);
      Checks.that(due.isAfter(time), "a due time is in the future");
      Instant halfway = time.plus(Duration.between(time, due).dividedBy(2));
      for (Instant asked : List.of(halfway, due.minusNanos(1))) {
        Checks.same(schedule.nextAfter(asked), due, "no due time lies between two due times");
      }
      time = due;
    }
  }
}
