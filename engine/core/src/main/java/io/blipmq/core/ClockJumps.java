package io.blipmq.core;

import io.blipmq.api.Message;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.registry.Registry;
import io.blipmq.core.runtime.EngineClock;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.PartitionRecovery;
import io.blipmq.core.topic.table.Table;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Stores the jumps that the {@link EngineClock} has noticed, and corrects the deadlines that were
 * derived from the wall clock before them. Any thread.
 */
final class ClockJumps {
  private static final String TABLE = "clock";
  private static final String KEY = "periods";

  private final Registry registry;
  private final EngineClock clock;
  private final Table table;
  private final AtomicBoolean dueTimesChanged = new AtomicBoolean();

  @GuardedBy("this")
  private long handled;

  ClockJumps(Registry registry) {
    this.registry = registry;
    this.clock = registry.services().clock();
    this.table = registry.tables().table(TABLE);
  }

  /**
   * Replays the log. A jump is stored after the messages that it affects, so their deadlines are
   * corrected at the end.
   */
  void replay(MessageLog log, MessageLog.Reader recovery) {
    clock.replaying(true);
    log.replay(
        new MessageLog.Reader() {
          @Override
          public void read(LogRecord record, long bytes) {
            recovery.read(record, bytes);
          }

          @Override
          public void lost(int topic, int partition, long from, long to) {
            recovery.lost(topic, partition, from, to);
          }

          @Override
          public LogNeeds pause() {
            load();
            return recovery.pause();
          }
        });
    load();
    var ignored = clock.check();
    if (clock.hasJumped()) {
      partitions().forEach(PartitionRecovery::restartTtls);
    }
  }

  private void load() {
    Message stored = table.get(KEY);
    if (stored != null) {
      clock.recover(stored.buffer());
    }
    clock.replaying(false);
  }

  /** Handles the clock jumps that were detected since the last call. */
  synchronized void round() {
    long jumps = clock.check();
    if (jumps == handled) {
      return;
    }
    handled = jumps;
    table.putSynced(KEY, Message.of(clock.encode()));
    if (registry.delayed().clockJumped()) {
      dueTimesChanged.set(true);
    }
    partitions().forEach(PartitionRecovery::shortenTtls);
    registry.subscriptions().removals().clockJumped();
  }

  private Stream<PartitionRecovery> partitions() {
    return registry.topics().all().stream()
        .flatMap(topic -> topic.partitions().stream())
        .map(Partition::recovery);
  }

  /**
   * Returns and clears the request for a checkpoint. A clock jump requests one when it changes the
   * due times of delayed messages, because only a checkpoint stores the new times.
   */
  boolean takeCheckpointRequest() {
    return dueTimesChanged.getAndSet(false);
  }
}
