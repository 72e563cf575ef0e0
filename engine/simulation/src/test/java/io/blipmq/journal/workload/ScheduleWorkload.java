package io.blipmq.journal.workload;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.Schedule;
import io.blipmq.api.Schedules;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import io.blipmq.journal.SimulationActions;
import io.blipmq.journal.SimulationTrace;
import io.blipmq.journal.SimulationWorkload;
import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/** A schedule that must publish each due time once and in order, and none while it is paused. */
public final class ScheduleWorkload implements SimulationWorkload {
  private static final String NAME = "ticks";
  private static final long PERIOD_MILLIS = 60_000;
  private static final long CATCH_UP_MILLIS = 5 * PERIOD_MILLIS;

  private final SimulationWorld world;
  private final Random random;

  /** The due times that were published, by offset. */
  private final NavigableMap<Long, Long> ticks = new TreeMap<>();

  /** Since when the schedule has certainly been running, or certainly been paused. */
  private long runningMillis = Long.MAX_VALUE;

  private long pausedMillis = Long.MAX_VALUE;

  public ScheduleWorkload(SimulationWorld world, Random random) {
    this.world = world;
    this.random = random;
  }

  @Override
  public void addActions(SimulationActions actions) {
    actions.always(1, this::declare);
    actions.always(2, this::checkProgress);
    actions.add(1, this::pause);
  }

  private void declare() {
    SimulationTrace.say("declare and resume the schedule");
    observe();
    pausedMillis = Long.MAX_VALUE;
    world
        .broker()
        .admin()
        .create(NAME, TopicOptions.defaults().withRetention(Retention.ofMessages(10_000)));
    world.sync();
    Schedules schedules = world.broker().schedules();
    schedules.declare(
        Schedule.of(NAME, "* * * * *", NAME, Message.of("tick"))
            .withCatchUp(Duration.ofMillis(CATCH_UP_MILLIS)));
    schedules.resume(NAME);
    world.sync();
    runningMillis = Math.min(runningMillis, world.time().millis());
  }

  private void pause() {
    if (random.nextInt(4) == 0) {
      SimulationTrace.say("pause the schedule");
      runningMillis = Long.MAX_VALUE;
      world.broker().schedules().pause(NAME);
      world.sync();
      pausedMillis = Math.min(pausedMillis, world.time().millis());
    }
  }

  private Optional<Partition> partition() {
    return world.broker().findTopic(NAME).map(topic -> topic.partitions().getFirst());
  }

  private void observe() {
    partition()
        .ifPresent(partition -> {
          var _ =
              MessageScan.run(
                  partition,
                  ticks.isEmpty() ? 0 : ticks.lastKey() + 1,
                  Long.MAX_VALUE,
                  this::published);
        });
  }

  private boolean published(long offset, Message message) {
    Instant time = Instant.parse(message.headers().get(Schedule.TIME_HEADER).orElseThrow());
    long due = time.toEpochMilli();
    long missed = due - PERIOD_MILLIS;
    SimulationTrace.say("tick %s at %d", time, offset);
    world.check(due > lastMillis(), "the schedule repeats %s", time);
    world.check(due <= message.createdMillis(), "the schedule publishes %s early", time);
    if (!world.time().jumping()) {
      world.check(due <= pausedMillis, "the paused schedule publishes %s", time);
      world.check(
          missed <= Math.max(lastMillis(), runningMillis)
              || missed < message.createdMillis() - CATCH_UP_MILLIS,
          "the schedule skips the time before %s",
          time);
    }
    ticks.put(offset, due);
    return true;
  }

  private long lastMillis() {
    return ticks.isEmpty() ? 0 : ticks.lastEntry().getValue();
  }

  private void checkProgress() {
    long due = world.time().millis() / PERIOD_MILLIS * PERIOD_MILLIS;
    observe();
    if (due > runningMillis && !world.time().jumping()) {
      awaitTick(due);
      if (lastMillis() < due && (world.hasRoom() || world.afterShortage(() -> awaitTick(due)))) {
        world.check(lastMillis() >= due, "the schedule has stopped");
      }
    }
  }

  private void awaitTick(long due) {
    for (int i = 0; i < 10 && lastMillis() < due; i++) {
      world.advance(Duration.ofSeconds(1));
      world.sync();
      observe();
    }
  }

  @Override
  public void restarted(boolean lossy) {
    Map<Long, Long> lost = ticks.tailMap(partition().map(Partition::visible).orElse(0L));
    world.check(lossy || lost.isEmpty(), "the schedule's messages %s were lost", lost);
    lost.clear();
  }

  @Override
  public void finish() {
    world.call(this::checkProgress);
    world.call(() -> world.broker().schedules().delete(NAME));
    world.deleteTopic(NAME);
  }
}
