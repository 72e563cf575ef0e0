package io.blipmq.core.topic.schedule;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.core.topic.table.Table;
import io.blipmq.core.topic.table.Tables;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * How schedules are kept in three tables, by name. Part of the journal's format. Any thread.
 *
 * @param definitions the schedule's message, with the rest of the schedule in headers
 * @param progress the last due time for which a message was published, as text
 * @param paused an empty entry for each paused schedule
 */
record ScheduleStore(Table definitions, Table progress, Table paused) {
  static final String DEFINITIONS = "schedules";

  private static final String CRON = "blip-schedule-cron";
  private static final String ZONE = "blip-schedule-zone";
  private static final String TOPIC = "blip-schedule-topic";
  private static final String CATCH_UP = "blip-schedule-catch-up";
  private static final String SINCE = "blip-schedule-since";

  /**
   * A schedule as it is stored.
   *
   * @param since when its expression and zone were declared; only later times are due
   */
  record Definition(Schedule schedule, Instant since) {}

  ScheduleStore(Tables tables) {
    this(
        tables.table(DEFINITIONS),
        tables.table("schedules/progress"),
        tables.table("schedules/paused"));
  }

  static Message encode(Definition definition) {
    Schedule schedule = definition.schedule();
    return schedule.message().toBuilder()
        .header(CRON, schedule.cron())
        .header(ZONE, schedule.zone().getId())
        .header(TOPIC, schedule.topic())
        .header(CATCH_UP, schedule.catchUp().toString())
        .header(SINCE, definition.since().toString())
        .build();
  }

  static Definition decode(String name, Message entry) {
    Headers all = entry.headers();
    Headers own = all.without(CRON).without(ZONE).without(TOPIC).without(CATCH_UP).without(SINCE);
    Message message = entry.toBuilder().headers(own).build();
    Schedule schedule =
        Schedule.of(name, all.get(CRON).orElseThrow(), all.get(TOPIC).orElseThrow(), message)
            .withZone(all.get(ZONE).orElseThrow())
            .withCatchUp(Duration.parse(all.get(CATCH_UP).orElseThrow()));
    return new Definition(schedule, Instant.parse(all.get(SINCE).orElseThrow()));
  }

  boolean isPaused(String name) {
    return paused.get(name) != null;
  }

  Optional<Instant> last(String name) {
    return Optional.ofNullable(progress.get(name)).map(entry -> Instant.parse(entry.text()));
  }

  /**
   * Records that the message for a due time was published. If the log refuses this entry, recovery
   * still finds the time in the message itself.
   */
  void published(String name, Instant due) {
    progress.putBack(name, Message.of(due.toString()), Table.NOBODY);
  }
}
