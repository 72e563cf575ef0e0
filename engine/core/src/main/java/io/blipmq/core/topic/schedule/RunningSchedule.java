package io.blipmq.core.topic.schedule;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.ScheduleStatus;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.MessageLog.AppendListener;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.Publication;
import io.blipmq.core.topic.PublishListener;
import io.blipmq.core.topic.schedule.ScheduleStore.Definition;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One schedule and its timer. Publishes one message at a time, in the order of the due times. Any
 * thread; the monitor is not held while it publishes.
 */
final class RunningSchedule extends Timeout {
  private static final Logger LOG = Logger.of(RunningSchedule.class);
  private static final long RETRY_MILLIS = 1_000;

  /** Timers use the monotonic clock, so this bounds how late a wall clock change is noticed. */
  private static final long MAX_SLEEP_MILLIS = 5_000;

  private final EngineServices services;
  private final ScheduleStore store;
  private final Function<String, BrokerTopic> topics;

  private Definition definition;
  private @Nullable Instant last;

  /** The first due time for which no message has been published yet. */
  @GuardedBy("this")
  private Instant next;

  @GuardedBy("this")
  private @Nullable String problem;

  @GuardedBy("this")
  private boolean publishing;

  @GuardedBy("this")
  private boolean paused;

  @GuardedBy("this")
  private boolean stopped;

  RunningSchedule(
      Definition definition,
      EngineServices services,
      ScheduleStore store,
      Function<String, BrokerTopic> topics) {
    this.services = services;
    this.store = store;
    this.topics = topics;
    this.definition = definition;
    this.last = store.last(definition.schedule().name()).orElse(null);
    this.next = firstOpen(definition, last);
  }

  private static Instant firstOpen(Definition definition, @Nullable Instant last) {
    Instant since = definition.since();
    return definition.schedule().nextAfter(last == null || last.isBefore(since) ? since : last);
  }

  synchronized Definition definition() {
    return definition;
  }

  /** Starts the timer for a definition that is already stored in the log. */
  synchronized void run(Definition stored) {
    definition = stored;
    next = firstOpen(definition, last);
    problem = null;
    paused = store.isPaused(stored.schedule().name());
    sleep(0);
  }

  synchronized void stop() {
    stopped = true;
    services.timers().cancel(this);
  }

  synchronized ScheduleStatus status() {
    Schedule schedule = definition.schedule();
    ScheduleStatus status =
        paused
            ? ScheduleStatus.of(
                    schedule, schedule.nextAfter(Instant.ofEpochMilli(services.millis())))
                .asPaused()
            : ScheduleStatus.of(schedule, next);
    status = last == null ? status : status.withLast(last);
    return problem == null || paused ? status : status.withProblem(problem);
  }

  @GuardedBy("this")
  private void sleep(long millis) {
    if (!stopped) {
      long nanos = Math.clamp(millis, 0, MAX_SLEEP_MILLIS) * 1_000_000;
      services.timers().schedule(this, services.nanos() + nanos);
    }
  }

  @Override
  protected void fire() {
    Attempt attempt = begin(Instant.ofEpochMilli(services.millis()));
    if (attempt != null) {
      try {
        attempt.publish();
      } catch (RuntimeException | Error e) {
        var ignored = failed("the broker had an internal error; see its log");
        throw e;
      }
    }
  }

  private synchronized @Nullable Attempt begin(Instant now) {
    if (stopped || paused || publishing) {
      return null;
    }
    if (next.isAfter(now)) {
      sleep(next.toEpochMilli() - now.toEpochMilli());
      return null;
    }
    Schedule schedule = definition.schedule();
    Instant oldest = now.minus(schedule.catchUp());
    Instant due = next.isBefore(oldest) ? schedule.nextAfter(oldest.minusMillis(1)) : next;
    var attempt = new Attempt(schedule, next, due.isAfter(now) ? latest(schedule, next, now) : due);
    publishing = true;
    return attempt;
  }

  /** Returns the last due time up to now, by binary search: a clock may jump by decades. */
  private static Instant latest(Schedule schedule, Instant first, Instant now) {
    Instant found = first;
    long none = now.getEpochSecond();
    while (!schedule.nextAfter(found).isAfter(now)) {
      long middle = (found.getEpochSecond() + none) / 2;
      Instant later = schedule.nextAfter(Instant.ofEpochSecond(middle));
      if (later.isAfter(now)) {
        none = middle;
      } else {
        found = later;
      }
    }
    return found;
  }

  private synchronized void published(Instant due) {
    publishing = false;
    problem = null;
    last = due;
    next = firstOpen(definition, last);
    if (!stopped) {
      store.published(definition.schedule().name(), due);
    }
    sleep(next.toEpochMilli() - services.millis());
  }

  /** Notes a failure and schedules a retry; returns false if the previous attempt failed too. */
  private synchronized boolean failed(String reason) {
    boolean first = problem == null;
    publishing = false;
    problem = reason;
    sleep(RETRY_MILLIS);
    return first;
  }

  /** Publishes the message outside the schedule, so that no due time counts as done. */
  void runNow(AppendListener done) {
    Schedule schedule = definition().schedule();
    Message message = message(schedule, Instant.ofEpochMilli(services.millis()));
    topics
        .apply(schedule.topic())
        .publishScheduled(
            schedule.topic(),
            Publication.of(List.of(message), 0),
            new PublishListener() {
              @Override
              public void confirmed(int partition, long offset, int count, Durability durability) {
                done.appended(durability);
              }

              @Override
              public void refused(ErrorCode code, String reason) {
                done.failed(BlipException.of(code, reason));
              }
            });
  }

  private Message message(Schedule schedule, Instant due) {
    return schedule.message().toBuilder()
        .header(Schedule.NAME_HEADER, schedule.name())
        .header(Schedule.TIME_HEADER, due.toString())
        .createdMillis(services.millis())
        .build();
  }

  /** One attempt to publish the message for a due time. */
  private final class Attempt implements PublishListener {
    private final Schedule schedule;
    private final Instant firstOpen;
    private final Instant due;

    Attempt(Schedule schedule, Instant firstOpen, Instant due) {
      this.schedule = schedule;
      this.firstOpen = firstOpen;
      this.due = due;
    }

    void publish() {
      try {
        Publication publication = Publication.scheduled(message(schedule, due));
        topics.apply(schedule.topic()).publishScheduled(schedule.topic(), publication, this);
      } catch (BlipException e) {
        refused(e.code(), String.valueOf(e.getMessage()));
      }
    }

    @Override
    public void confirmed(int partition, long firstOffset, int count, Durability durability) {
      published(due);
      if (firstOpen.isBefore(due)) {
        LOG.warn(
            "event=schedule_skipped schedule={} from={} before={} these missed runs are"
                + " older than the catch-up period",
            Printable.value(schedule.name()),
            firstOpen,
            due);
      }
    }

    @Override
    public void refused(ErrorCode code, String message) {
      if (failed(message) && code != ErrorCode.SHUTTING_DOWN) {
        LOG.warn(
            "event=schedule_refused schedule={} due={} reason=\"{}\" retrying every second",
            Printable.value(schedule.name()),
            due,
            message);
      }
    }
  }
}
