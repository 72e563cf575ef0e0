package io.blipmq.gateway.frame;

import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.Schedules;
import io.blipmq.gateway.connection.Access;
import io.blipmq.gateway.connection.Audit;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.wire.ScheduleTags;
import io.blipmq.wire.Tags;
import java.util.List;
import java.util.Map;

/** Carries out the calls for schedules. Runs on a virtual thread, and may block. */
record ScheduleCalls(Schedules schedules, Access access, Audit audit, ClientConnection connection) {
  List<Tags> declare(Tags arguments) {
    access.manage();
    Schedule schedule = ScheduleTags.schedule(arguments.knowing());
    access.publish(schedule.topic());
    boolean changed = schedules.declare(schedule);
    if (changed) {
      audit.changed(
          connection,
          "schedule.declared",
          schedule.name(),
          Map.of("topic", schedule.topic(), "cron", schedule.cron(), "zone", schedule.zone()));
    }
    return answer(changed);
  }

  List<Tags> delete(Tags arguments) {
    access.manage();
    String name = arguments.knowing().require(ScheduleTags.NAME);
    boolean deleted = schedules.delete(name);
    if (deleted) {
      audit.changed(connection, "schedule.deleted", name);
    }
    return answer(deleted);
  }

  private static List<Tags> answer(boolean changed) {
    return List.of(Tags.NONE.with(ScheduleTags.CHANGED, Boolean.toString(changed)));
  }

  List<Tags> find(Tags arguments) {
    access.watch();
    String name = arguments.knowing().require(ScheduleTags.NAME);
    return schedules.find(name).stream().map(this::row).toList();
  }

  List<Tags> list(Tags arguments) {
    access.watch();
    String after = arguments.knowing().text(ScheduleTags.AFTER).orElse("");
    long max = ScheduleTags.number(arguments, ScheduleTags.MAX).orElse(Long.MAX_VALUE);
    return schedules.list(after, Math.clamp(max, Integer.MIN_VALUE, Integer.MAX_VALUE)).stream()
        .map(this::row)
        .toList();
  }

  private Tags row(ScheduleStatus status) {
    boolean reads = access.reads(status.schedule().topic()) && access.principal().payloads();
    return ScheduleTags.of(reads ? status : status.withoutMessage());
  }
}
