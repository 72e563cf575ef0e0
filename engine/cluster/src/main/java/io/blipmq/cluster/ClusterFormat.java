package io.blipmq.cluster;

import io.blipmq.api.spi.Logger;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.FormatLevel;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Keeps a leader from writing records that a member of an older release cannot read. Such a member
 * would stop applying the log, and could not take over. One for each node; any thread.
 *
 * <p>The cluster's {@link FormatLevel} is the lowest that its members have reported. It never falls
 * below that of a record in the log, which every member has to read anyway. A member that has not
 * answered yet counts as the oldest supported release, unless the cluster is new.
 */
final class ClusterFormat {
  private static final Logger LOG = Logger.of(ClusterFormat.class);

  /** The highest level of a record in the log. Written under this object's lock. */
  private volatile int used = FormatLevel.OLDEST;

  // Guarded by this.

  private boolean newCluster = true;
  private OptionalInt reported = OptionalInt.empty();

  /** The lowest format level to which a record was downgraded since the last checkpoint began. */
  private int lowered = FormatLevel.NEWEST;

  /** Notes a record that was read from the journal or from another leader. */
  void read(LogRecord record) {
    if (used < FormatLevel.NEWEST) {
      synchronized (this) {
        newCluster &= record instanceof LogRecord.Applied;
        used = Math.max(used, FormatLevel.of(record));
      }
    }
  }

  /** Sets the format levels that the other members last reported; a silent one may be missing. */
  synchronized void membersAre(List<String> others, Map<String, Integer> levels) {
    int unknown = newCluster ? FormatLevel.NEWEST : FormatLevel.OLDEST;
    int lowest =
        others.stream()
            .mapToInt(node -> levels.getOrDefault(node, unknown))
            .reduce(FormatLevel.NEWEST, Math::min);
    reported = OptionalInt.of(lowest);
  }

  private int level() {
    return Math.max(used, reported.orElse(newCluster ? FormatLevel.NEWEST : FormatLevel.OLDEST));
  }

  /**
   * Raises the format level for good to that of a record, if every member can read that level.
   *
   * @return whether the record can be written as it is; once true, it stays true
   */
  synchronized boolean tryRaiseLevelFor(LogRecord record) {
    int needed = FormatLevel.of(record);
    used = needed <= level() ? Math.max(used, needed) : used;
    return needed <= used;
  }

  /** Returns a record of this node's engine in a form that every member can read. */
  LogRecord writable(LogRecord record) {
    if (record instanceof LogRecord.CheckpointBegin) {
      synchronized (this) {
        lowered = FormatLevel.NEWEST;
      }
    }
    return used == FormatLevel.NEWEST || FormatLevel.of(record) <= used ? record : lower(record);
  }

  private synchronized LogRecord lower(LogRecord record) {
    int level = level();
    if (FormatLevel.of(record) > level) {
      if (lowered == FormatLevel.NEWEST) {
        LOG.info(
            "event=cluster_older_format level={} newest={} a member runs an older release or has"
                + " not answered; settings that it cannot read are stored once it is upgraded",
            level,
            FormatLevel.NEWEST);
      }
      lowered = Math.min(lowered, level);
    }
    LogRecord written = FormatLevel.lower(record, level);
    used = Math.max(used, FormatLevel.of(written));
    return written;
  }

  /** Returns whether the members can now read state that was left out, so a checkpoint is due. */
  synchronized boolean needsCheckpoint() {
    return lowered < level();
  }
}
