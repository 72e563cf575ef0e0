package io.blipmq.wire;

import io.blipmq.api.BlipException;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import java.time.Duration;
import java.time.Instant;

/** Converts schedules to tags and back. Stateless. */
final class ScheduleTags {
  private ScheduleTags() {}

  static Tags of(Schedule schedule) {
    return AdminTags.encoded(schedule.message())
        .with("name", schedule.name())
        .with("cron", schedule.cron())
        .with("zone", schedule.zone().getId())
        .with("topic", schedule.topic())
        .with("catch_up_ms", schedule.catchUp().toMillis());
  }

  static Tags of(ScheduleStatus status) {
    Tags row =
        of(status.schedule())
            .with("next_ms", status.next().toEpochMilli())
            .with("last_ms", status.last().map(last -> Long.toString(last.toEpochMilli())))
            .with("problem", status.problem());
    row = status.paused() ? row.with("paused", "true") : row;
    return status.messageHidden() ? row.with("message_hidden", "true") : row;
  }

  /** Throws {@link BlipException.InvalidRequest} if the schedule is not valid. */
  static Schedule schedule(Tags tags) {
    return Schedule.of(
            tags.require("name"),
            tags.require("cron"),
            tags.require("topic"),
            AdminTags.message(tags))
        .withZone(tags.text("zone").orElse("UTC"))
        .withCatchUp(
            tags.number("catch_up_ms").map(Duration::ofMillis).orElse(Schedule.DEFAULT_CATCH_UP));
  }

  static ScheduleStatus status(Tags row) {
    Instant next = Instant.ofEpochMilli(row.requireNumber("next_ms"));
    ScheduleStatus status = ScheduleStatus.of(schedule(row), next);
    status = row.number("last_ms").map(Instant::ofEpochMilli).map(status::withLast).orElse(status);
    status = row.text("problem").map(status::withProblem).orElse(status);
    status = row.text("paused").isPresent() ? status.asPaused() : status;
    return row.text("message_hidden").isPresent() ? status.withoutMessage() : status;
  }
}
