package io.blipmq.core.admin;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.Schedules;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.registry.RecordedFuture;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.schedule.Scheduler;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The {@link Scheduler} for one caller, with permissions and audit. For threads that may wait for
 * the log.
 */
record ScheduleAdministration(Registry registry, Scheduler scheduler, Caller caller)
    implements Schedules {
  private static final long PAGE_BYTES = 1 << 20;

  @Override
  public boolean declare(Schedule schedule) {
    return declare(schedule, true);
  }

  boolean declare(Schedule schedule, boolean mayReplace) {
    caller.checkManage();
    caller.checkPublish(schedule.topic());
    LogThread.checkMayWait();
    registry.refuseIfClosed();
    registry.checkPublish(schedule.topic(), schedule.message());
    if (schedule.message().headers().toMap().keySet().stream()
        .anyMatch(Message.SENDER::equalsIgnoreCase)) {
      throw new BlipException.InvalidRequest(
          "only the broker sets the header " + Message.SENDER + "; remove it from the schedule");
    }
    Map<String, ?> detail =
        Map.of("topic", schedule.topic(), "cron", schedule.cron(), "zone", schedule.zone().getId());
    return audited(
        scheduler.declare(schedule, mayReplace, ScheduleAdministration::await),
        new AuditEvent("schedule.declared", schedule.name(), detail));
  }

  @Override
  public boolean delete(String name) {
    caller.checkManage();
    LogThread.checkMayWait();
    registry.refuseIfClosed();
    return audited(
        scheduler.delete(name, ScheduleAdministration::await),
        new AuditEvent("schedule.deleted", name, Map.of()));
  }

  @Override
  public boolean runNow(String name) {
    Optional<Schedule> schedule = beginPublishing(name);
    return schedule.isPresent()
        && audited(
            scheduler.runNow(name, ScheduleAdministration::await),
            new AuditEvent("schedule.run", name, Map.of("topic", schedule.get().topic())));
  }

  @Override
  public boolean pause(String name) {
    caller.checkManage();
    LogThread.checkMayWait();
    registry.refuseIfClosed();
    return setPaused(name, true);
  }

  @Override
  public boolean resume(String name) {
    return beginPublishing(name).isPresent() && setPaused(name, false);
  }

  private boolean setPaused(String name, boolean paused) {
    return audited(
            scheduler.setPaused(name, paused, ScheduleAdministration::await),
            new AuditEvent(paused ? "schedule.paused" : "schedule.resumed", name, Map.of()))
        || scheduler.find(name).isPresent();
  }

  /** Checks that the caller may publish to a schedule's topic; returns the schedule, if any. */
  private Optional<Schedule> beginPublishing(String name) {
    caller.checkManage();
    LogThread.checkMayWait();
    registry.refuseIfClosed();
    Optional<Schedule> schedule = scheduler.find(name).map(ScheduleStatus::schedule);
    schedule.ifPresent(found -> caller.checkPublish(found.topic()));
    return schedule;
  }

  private boolean audited(boolean changed, AuditEvent event) {
    if (changed) {
      caller.audit(event, null);
    }
    return changed;
  }

  private ScheduleStatus visiblePart(ScheduleStatus status) {
    boolean reads = caller.mayRead(status.schedule().topic()) && caller.seesPayloads();
    return reads ? status : status.withoutMessage();
  }

  private static void await(Consumer<MessageLog.AppendListener> change) {
    RecordedFuture done = new RecordedFuture();
    change.accept(done);
    done.await();
  }

  @Override
  public Optional<ScheduleStatus> find(String name) {
    caller.checkWatch();
    return scheduler.find(name).map(this::visiblePart);
  }

  @Override
  public List<ScheduleStatus> list(String after, int max) {
    caller.checkWatch();
    if (max < 1) {
      throw new BlipException.InvalidRequest("a page of " + max + " schedules; use 1 or more");
    }
    List<ScheduleStatus> page = new ArrayList<>();
    long bytes = 0;
    Iterator<ScheduleStatus> all = scheduler.after(after).iterator();
    while (page.size() < max && all.hasNext()) {
      ScheduleStatus status = all.next();
      Schedule schedule = status.schedule();
      bytes += schedule.message().memoryBytes();
      bytes += MemoryBudget.textBytes(schedule.name() + schedule.cron() + schedule.topic());
      if (bytes > PAGE_BYTES && !page.isEmpty()) {
        break;
      }
      page.add(visiblePart(status));
    }
    return page;
  }
}
