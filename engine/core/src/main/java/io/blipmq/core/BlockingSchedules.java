package io.blipmq.core;

import io.blipmq.api.BlipException;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.Schedules;
import io.blipmq.core.port.LogThread;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.schedule.Scheduler;
import io.blipmq.core.topic.MemoryBudget;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The {@link Scheduler} as programs use it, for threads that may wait for the log. */
record BlockingSchedules(Broker broker, Scheduler scheduler) implements Schedules {
  private static final long PAGE_BYTES = 1 << 20;

  @Override
  public boolean declare(Schedule schedule) {
    LogThread.checkMayWait();
    broker.refuseIfClosed();
    broker.checkPublish(schedule.topic(), schedule.message());
    return scheduler.declare(schedule, BlockingSchedules::await);
  }

  @Override
  public boolean delete(String name) {
    LogThread.checkMayWait();
    broker.refuseIfClosed();
    return scheduler.delete(name, BlockingSchedules::await);
  }

  private static void await(Consumer<MessageLog.AppendListener> change) {
    RecordedFuture done = new RecordedFuture();
    change.accept(done);
    done.await();
  }

  @Override
  public Optional<ScheduleStatus> find(String name) {
    return scheduler.find(name);
  }

  @Override
  public List<ScheduleStatus> list(String after, int max) {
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
      page.add(status);
    }
    return page;
  }
}
