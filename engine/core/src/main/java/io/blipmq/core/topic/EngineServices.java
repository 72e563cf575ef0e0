package io.blipmq.core.topic;

import io.blipmq.core.port.Environment;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.runtime.EngineClock;
import io.blipmq.core.runtime.TimerWheel;
import io.blipmq.core.topic.arrival.ArrivalClock;
import io.blipmq.core.topic.memory.MemoryBudget;
import io.blipmq.core.topic.memory.PageBudget;
import io.blipmq.core.topic.memory.Reclaimer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The services that all topics and subscriptions of one broker share.
 *
 * @param clock the wall clock, and the ages of stored times
 * @param log the log that stores QoS 1 messages before they are visible, if there is one
 * @param pages the memory for pages read from the log, which is part of the budget
 * @param reads reads stored messages
 * @param pins the partitions that keep segments of the log from being deleted
 * @param tally the broker's delivery and drop counters
 * @param arrivals orders publications across partitions
 * @param observers wakes the callers that wait for a job or a key
 * @param unwritten the results of jobs that wait for room in the log
 * @param reclaimer frees memory when the budget is short
 * @param historyBudget divides the memory for history
 * @param historyRing holds the messages of many busy topics
 * @param logRoom lets publishers wait while the log frees space
 */
public record EngineServices(
    Environment environment,
    EngineClock clock,
    TimerWheel timers,
    Optional<MessageLog> log,
    MemoryBudget budget,
    PageBudget pages,
    LogReads reads,
    AtomicReference<List<LogNeeds.Pin>> pins,
    TrafficCounters tally,
    ArrivalClock arrivals,
    TopicObservers<Partition> observers,
    UnwrittenResults unwritten,
    Reclaimer reclaimer,
    HistoryBudget historyBudget,
    HistoryRing historyRing,
    LogRoom logRoom) {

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

  /** Charges memory to the budget. If it is short, other memory gives way. */
  public boolean takeMemory(long bytes) {
    if (budget.tryTakeWithoutRelief(bytes)) {
      return true;
    }
    if (budget.tryTake(bytes)) {
      reclaimer.relieve();
      return true;
    }
    reclaimer.makeRoom(bytes);
    return budget.tryTake(bytes);
  }

  /**
   * Like {@link #takeMemory}, for a message that cannot give way until it is due. It leaves room
   * for the messages of others. Counts a refusal.
   */
  public boolean takeMemoryForDelayed(long bytes) {
    long withRoom = bytes + 2 * budget.reserveBytes();
    if (budget.usedBytes() + withRoom > budget.ceilingBytes()) {
      reclaimer.makeRoom(withRoom);
    }
    if (budget.usedBytes() + withRoom <= budget.ceilingBytes() && takeMemory(bytes)) {
      return true;
    }
    budget.messageRefused(nanos());
    return false;
  }
}
