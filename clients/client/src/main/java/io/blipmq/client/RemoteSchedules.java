package io.blipmq.client;

import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.Schedules;
import io.blipmq.wire.ScheduleTags;
import io.blipmq.wire.Tags;
import java.util.List;
import java.util.Optional;

/** Schedules over the session: one call for each method. Any thread but the event loop. */
record RemoteSchedules(ClientSession session) implements Schedules {
  @Override
  public boolean declare(Schedule schedule) {
    return change(ScheduleTags.DECLARE, ScheduleTags.of(schedule));
  }

  @Override
  public boolean delete(String name) {
    return change(ScheduleTags.DELETE, Tags.NONE.with(ScheduleTags.NAME, name));
  }

  private boolean change(String operation, Tags arguments) {
    Tags answer = session.call(operation, arguments).getFirst();
    return Boolean.parseBoolean(answer.require(ScheduleTags.CHANGED));
  }

  @Override
  public Optional<ScheduleStatus> find(String name) {
    return read(ScheduleTags.FIND, Tags.NONE.with(ScheduleTags.NAME, name)).stream().findFirst();
  }

  @Override
  public List<ScheduleStatus> list(String after, int max) {
    return read(
        ScheduleTags.LIST,
        Tags.NONE.with(ScheduleTags.AFTER, after).with(ScheduleTags.MAX, Integer.toString(max)));
  }

  private List<ScheduleStatus> read(String operation, Tags arguments) {
    return session.call(operation, arguments).stream().map(ScheduleTags::status).toList();
  }
}
