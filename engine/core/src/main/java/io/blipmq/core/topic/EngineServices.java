package io.blipmq.core.topic;

import io.blipmq.core.port.Environment;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.runtime.EngineClock;
import io.blipmq.core.runtime.TimerWheel;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The services that all topics and subscriptions of one broker share.
 *
 * @param clock the wall clock, and the ages of stored times
 * @param log the log that stores QoS 1 messages before they are visible, if there is one
 * @param pages the memory for pages read from the log, which is part of the budget
 * @param pins the partitions that keep segments of the log from being deleted
 * @param tally the broker's delivery and drop counters
 * @param arrivals orders publications across partitions
 * @param observers wakes the callers that wait for a job or a key
 * @param unwritten the results of jobs that wait for room in the log
 * @param reclaim releases unused memory; called when the budget is used up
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
    TopicObservers<Partition> observers,
    UnwrittenResults unwritten,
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

  /** Charges memory to the budget. If it is full, reclaims memory and tries once more. */
  public boolean takeMemory(long bytes) {
    if (budget.tryTake(bytes)) {
      return true;
    }
    reclaim.run();
    return budget.tryTake(bytes);
  }
}
