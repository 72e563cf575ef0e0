package io.blipmq.api;

import java.time.Instant;
import java.util.Optional;

/** A declared {@link Schedule} and its progress. Immutable. */
public final class ScheduleStatus {
  private final Schedule schedule;
  private final Instant next;
  private final Optional<Instant> last;
  private final Optional<String> problem;
  private final boolean messageHidden;
  private final boolean paused;

  private ScheduleStatus(
      Schedule schedule,
      Instant next,
      Optional<Instant> last,
      Optional<String> problem,
      boolean messageHidden,
      boolean paused) {
    this.schedule = schedule;
    this.next = next;
    this.last = last;
    this.problem = problem;
    this.messageHidden = messageHidden;
    this.paused = paused;
  }

  /** Returns the status of a schedule that has not published anything yet. */
  public static ScheduleStatus of(Schedule schedule, Instant next) {
    return new ScheduleStatus(schedule, next, Optional.empty(), Optional.empty(), false, false);
  }

  /** Returns a copy with the due time of the last published message. */
  public ScheduleStatus withLast(Instant last) {
    return new ScheduleStatus(schedule, next, Optional.of(last), problem, messageHidden, paused);
  }

  /** Returns a copy with the reason why the due message is refused. */
  public ScheduleStatus withProblem(String problem) {
    return new ScheduleStatus(schedule, next, last, Optional.of(problem), messageHidden, paused);
  }

  /** Returns a copy with an empty message, for a caller who may not read the topic. */
  public ScheduleStatus withoutMessage() {
    return new ScheduleStatus(schedule.withoutMessage(), next, last, problem, true, paused);
  }

  /** Returns a copy that is marked as paused. */
  public ScheduleStatus asPaused() {
    return new ScheduleStatus(schedule, next, last, problem, messageHidden, true);
  }

  /** Returns whether the schedule is paused, and will therefore skip its next due time. */
  public boolean paused() {
    return paused;
  }

  /** Returns the schedule as it was declared. */
  public Schedule schedule() {
    return schedule;
  }

  /** Returns the due time of the next message. It is in the past while the schedule is behind. */
  public Instant next() {
    return next;
  }

  /** Returns the due time of the last published message, or empty if none has been published. */
  public Optional<Instant> last() {
    return last;
  }

  /** Returns why the due message is being refused, if it is. The broker retries every second. */
  public Optional<String> problem() {
    return problem;
  }

  /** Returns whether the message was left out because the caller may not read the topic. */
  public boolean messageHidden() {
    return messageHidden;
  }

  @Override
  public String toString() {
    return schedule + ", next at " + next + problem.map(text -> ", refused: " + text).orElse("");
  }
}
