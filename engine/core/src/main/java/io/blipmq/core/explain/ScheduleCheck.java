package io.blipmq.core.explain;

import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.schedule.Scheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;

/** Checks whether every schedule publishes its messages. */
public record ScheduleCheck(Scheduler scheduler, EngineServices services) implements Check {
  /** Smaller corrections of the clock are routine. */
  private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(1);

  @Override
  public String name() {
    return "schedules";
  }

  @Override
  public void run(Consumer<Finding> found) {
    Instant now = Instant.ofEpochMilli(services.millis());
    scheduler
        .after("")
        .forEach(status -> {
          status.problem().ifPresent(problem -> found.accept(refused(status, problem)));
          status
              .last()
              .filter(last -> last.isAfter(now.plus(CLOCK_TOLERANCE)))
              .ifPresent(last -> found.accept(ahead(status, last, now)));
        });
  }

  private static Finding refused(ScheduleStatus status, String problem) {
    Schedule schedule = status.schedule();
    return new Finding(
            "schedule-refused",
            Severity.ERROR,
            "Schedule " + schedule.name() + " cannot publish to " + schedule.topic(),
            "It has been due since "
                + status.next()
                + ", and its message is refused: "
                + problem
                + ".",
            "Fix the cause. The broker retries every second.")
        .about(schedule.topic());
  }

  private static Finding ahead(ScheduleStatus status, Instant last, Instant now) {
    return new Finding(
            "schedule-ahead-of-clock",
            Severity.WARNING,
            "Schedule " + status.schedule().name() + " is ahead of the clock",
            ("It has published the message for %s, but the clock reads %s. It will wait"
                    + " until %s.")
                .formatted(last, now, status.next()),
            "Correct the clock. If it was wrong before, delete the schedule and declare it again.")
        .about(status.schedule().topic());
  }
}
