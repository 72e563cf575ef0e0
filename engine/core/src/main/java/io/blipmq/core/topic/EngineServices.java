package io.blipmq.core.topic;

import io.blipmq.core.port.Environment;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.timer.EngineClock;
import io.blipmq.core.timer.TimerWheel;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * What topics and subscriptions of one broker share.
 *
 * @param clock the wall clock, and the ages of stored times
 * @param log where QoS 1 messages go first, if anywhere
 * @param pages memory for what is read back from the log, which is part of the budget
 * @param pins what holds back space in the log
 * @param tally what the broker as a whole has delivered and not
 * @param arrivals orders publications across partitions
 * @param reclaim finds memory that nobody needs any more; called when the budget is used up
 */
public record EngineServices(
    Environment environment,
    EngineClock clock,
    TimerWheel timers,
    Optional<MessageLog> log,
    MemoryBudget budget,
    MemoryBudget pages,
    AtomicReference<List<LogNeeds.Pin>> pins,
    TrafficCounters tally,
    ArrivalClock arrivals,
    Runnable reclaim) {

  /** The monotonic clock, in nanoseconds. */
  public long nanos() {
    return environment.nanos().getAsLong();
  }

  /** The wall clock, in milliseconds since 1970. */
  public long millis() {
    return clock.millis();
  }

  /** Whether QoS 1 messages are journaled. */
  public boolean journaled() {
    return log.isPresent();
  }

  /** Takes memory for something new; if there is none, looks for some once. */
  boolean takeMemory(long bytes) {
    if (budget.tryTake(bytes)) {
      return true;
    }
    reclaim.run();
    return budget.tryTake(bytes);
  }
}
