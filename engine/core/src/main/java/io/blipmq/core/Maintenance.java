package io.blipmq.core;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.admin.ResultDeletion;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.LogStats;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.registry.ClusterLevel;
import io.blipmq.core.registry.LoneStart;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.registry.TopicRounds;
import io.blipmq.core.registry.recovery.Checkpoint;
import io.blipmq.core.registry.recovery.EngineNeeds;
import io.blipmq.core.registry.recovery.LeaderNeeds;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.memory.MemoryPressure;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;

/**
 * The engine's periodic round, once a second: it applies retention, drops expired messages,
 * releases memory and starts checkpoints.
 */
final class Maintenance extends Timeout {
  private static final long PERIOD_NANOS = 1_000_000_000;

  /** Bridges get this long after a start to see which retained values have expired meanwhile. */
  private static final long SWEEP_DELAY_NANOS = 5_000_000_000L;

  private final Registry registry;
  private final Checkpoint checkpoint;
  private final LeaderNeeds needs;
  private final ClockJumps jumps;
  private final Runnable noteActivity;
  private final long historyAgeMillis;
  private final AtomicBoolean started = new AtomicBoolean();
  private final Supervisor supervisor = new Supervisor("event=maintenance_failed");
  private final TopicRounds rounds = new TopicRounds();
  private final BusyLog busyLog = new BusyLog();
  private volatile LongConsumer turnover = bytes -> {};
  private volatile long startedNanos;

  Maintenance(
      Registry registry,
      Checkpoint checkpoint,
      EngineNeeds needs,
      ClockJumps jumps,
      Runnable noteActivity) {
    this.registry = registry;
    this.checkpoint = checkpoint;
    this.needs = new LeaderNeeds(needs, registry);
    this.jumps = jumps;
    this.noteActivity = noteActivity;
    this.historyAgeMillis = registry.config().historyAge().toMillis();
  }

  /** Schedules the first round; later calls do nothing. */
  void start() {
    if (started.compareAndSet(false, true)) {
      startedNanos = registry.services().nanos();
      registry.services().logRoom().freeSpaceWith(this::freeSpace);
      schedule();
    }
  }

  void reportTurnoverTo(LongConsumer listener) {
    turnover = listener;
  }

  private void reportTurnover() {
    long ringBytes = registry.services().historyRing().round();
    turnover.accept(ringBytes + registry.topics().resting().takeRestedBytes());
  }

  private void schedule() {
    registry.services().timers().schedule(this, registry.services().nanos() + PERIOD_NANOS);
  }

  @Override
  protected void fire() {
    try {
      attempt(jumps::round);
      attemptWriting(() -> ClusterLevel.isReached(registry));
      attempt(registry.dedup()::expire);
      attemptWriting(registry.dedup()::markIfDue);
      // Expired messages keep their topics, so they must go before new topics are refused.
      boolean hurried = registry.services().budget().state().takeScarcity();
      if (hurried) {
        registry.services().clock().resumeSweeps();
      }
      attemptWriting(() -> sweepRetained(hurried));
      attemptWriting(() -> ResultDeletion.sweep(registry));
      attemptWriting(this::sweepBans);
      attempt(registry.reclaimer()::round);
      MemoryPressure pressure = registry.services().budget().pressure();
      rounds.next(registry.topics(), hurried, topic -> attempt(() -> maintain(topic, pressure)));
      attemptWriting(jumps::storeSweep);
      attempt(registry.services().historyBudget()::update);
      attempt(this::reportTurnover);
      attemptWriting(registry.services().reads().paced()::round);
      attemptWriting(registry.expiry()::round);
      attemptWriting(registry.handovers()::round);
      attempt(registry.deadLetters()::round);
      attempt(() -> registry.services().unwritten().round(registry.services().nanos()));
      attempt(noteActivity);
      freeSpace();
      attempt(busyLog::nextPeriod);
    } finally {
      schedule();
    }
  }

  @Override
  protected boolean survivesShortage() {
    return true;
  }

  private void sweepRetained(boolean hurried) {
    if (registry.services().nanos() - startedNanos >= SWEEP_DELAY_NANOS
        && registry.services().clock().maySweep()
        && !registry.isShuttingDown()) {
      registry.tables().retained().sweep(hurried);
    }
  }

  private void sweepBans() {
    if (registry.services().clock().maySweep() && !registry.isShuttingDown()) {
      registry.tables().bans().sweep(Instant.ofEpochMilli(registry.services().millis()));
    }
  }

  private void freeSpace() {
    attemptWriting(() -> registry.services().log().ifPresent(log -> log.reclaim(needs)));
    attemptWriting(this::beginCheckpoint);
  }

  /**
   * Frees space between two rounds too, while the log grows fast for its limit: freeing a segment
   * takes several steps.
   */
  private final class BusyLog extends Timeout {
    private static final int STEPS = 8;

    /** The log is busy if it takes this fraction of its limit in a period. */
    private static final int LIMIT_FRACTION = 32;

    private long lastBytes;
    private int stepsLeft;

    void nextPeriod() {
      LogStats stats = registry.services().log().map(MessageLog::stats).orElse(LogStats.NONE);
      if (stats.maxBytes() > 0 && stats.bytes() - lastBytes > stats.maxBytes() / LIMIT_FRACTION) {
        if (stepsLeft == 0) {
          scheduleStep();
        }
        stepsLeft = STEPS;
      }
      lastBytes = stats.bytes();
    }

    @Override
    protected boolean survivesShortage() {
      return true;
    }

    private void scheduleStep() {
      registry
          .services()
          .timers()
          .schedule(this, registry.services().nanos() + PERIOD_NANOS / STEPS);
    }

    @Override
    protected void fire() {
      freeSpace();
      if (--stepsLeft > 0) {
        scheduleStep();
      }
    }
  }

  private void beginCheckpoint() {
    if (!checkpoint.isUnderWay()) {
      checkpoint.begin(
          jumps.takeCheckpointRequest()
              || registry.delayed().checkpoint().takeRequest()
              || registry.locked(registry.expiry()::isCheckpointDue));
    }
  }

  private void maintain(BrokerTopic topic, MemoryPressure pressure) {
    topic.maintain(pressure);
    if (mayWrite()) {
      topic.evictOlderThan(historyAgeMillis);
      topic.partitions().forEach(partition -> partition.scanIfDue(historyAgeMillis));
    }
    topic.note();
    topic.partitions().forEach(partition -> partition.unloggedTail().round());
  }

  /** Returns false while a {@link LoneStart} leaves the log alone, unless it must free space. */
  boolean mayWrite() {
    return !registry.loneStart().map(LoneStart::isUntouched).orElse(false)
        || !registry.services().log().orElseThrow().health().healthy();
  }

  private void attemptWriting(Runnable step) {
    if (mayWrite()) {
      attempt(step);
    }
  }

  /** Runs one step. A step that fails, even every time, does not keep the others from running. */
  private void attempt(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error e) {
      supervisor.failed("maintenance", e);
      Blocking.survived(e);
    }
  }
}
