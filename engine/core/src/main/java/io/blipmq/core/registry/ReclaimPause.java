package io.blipmq.core.registry;

import io.blipmq.core.registry.MemorySurvey.Unconfirmed;
import io.blipmq.core.topic.EngineServices;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.List;

/**
 * Keeps refusals cheap after a pass at the limit has failed to make room. The next pass waits until
 * a little time has passed, memory has grown, or the journal has confirmed messages that could not
 * give way before. Guarded by the lock of {@link MemoryReclaimer}.
 */
final class ReclaimPause {
  /** The pause takes this long for each batch of work that the pass has done. */
  private static final long BATCH_NANOS = 500_000;

  private static final int WORK_PER_BATCH = 64;
  private static final long MAX_NANOS = 10_000_000;

  private final EngineServices services;
  private final MemoryBudget budget;
  private long untilNanos;
  private long untilBytes = -1;
  private List<Unconfirmed> unconfirmed = List.of();

  ReclaimPause(EngineServices services) {
    this.services = services;
    this.budget = services.budget();
  }

  boolean isActive() {
    if (budget.usedBytes() > untilBytes || services.nanos() - untilNanos >= 0) {
      return false;
    }
    for (Unconfirmed one : unconfirmed) {
      if (one.hasAdvanced()) {
        return false;
      }
    }
    return true;
  }

  /** Begins a pause, given the work of the passes and the last of their surveys. */
  void begin(long work, MemorySurvey survey) {
    untilBytes = budget.usedBytes() + budget.reserveBytes() / 4;
    untilNanos = services.nanos() + Math.min(MAX_NANOS, work / WORK_PER_BATCH * BATCH_NANOS);
    // A trickle of messages into the reserve is not worth a pass for each confirmation.
    boolean worthIt = survey.unconfirmedBytes() > budget.reserveBytes();
    unconfirmed = worthIt ? survey.unconfirmed() : List.of();
  }

  void end() {
    untilBytes = -1;
    unconfirmed = List.of();
  }
}
