package io.blipmq.journal.workload;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A job at one offset, with the phases that it may be in. Times named {@code earliest…} are true
 * times, and those named {@code latest…} are monotonic, so both hold when the clock jumps.
 */
final class JobCopy {
  final ModelJob job;
  final int partition;
  final long offset;
  final String id;

  /** The copies with the same key in this partition, in order, including this one. */
  final List<JobCopy> lane;

  final Set<Phase> possible = EnumSet.noneOf(Phase.class);

  /** The phases that a crash can restore: all since the last confirmation. */
  private final Set<Phase> recoverable = EnumSet.noneOf(Phase.class);

  private final Set<Phase> ever = EnumSet.noneOf(Phase.class);
  private int version;
  private int confirmedVersion;

  /** The delivery that holds the job if it is held; null if that is uncertain. */
  JobWorkers.@Nullable Grant holder;

  long earliestExpiryMillis;
  long latestExpiryMillis;

  /** The true time until which this broker has extended the lease. */
  long extendedMillis;

  long earliestRetryMillis;
  long latestRetryMillis;

  /** How long its backoff may last from when a worker first reaches it, if the clock is behind. */
  long waitsAgainMillis;

  /** The life of the broker that has ended its backoff early; a crash can undo that. */
  int hurriedInLife = -1;

  int minFailures;
  int maxFailures;
  int maxLosses;

  /** Whether its lease is from an earlier broker. */
  boolean restored;

  /** Whether its holder can regain a lease that a restart has ended. */
  boolean resumable;

  /** Whether the expiry of the current lease has been counted. */
  boolean expiryCounted;

  /** Whether a purge, the retention or its TTL may drop the job at any time. */
  boolean doomed;

  /** Whether it was replayed after the journal had deleted it. */
  boolean onlyInMemory;

  /** Whether a cancellation was requested, and whether one is certain to hold. */
  boolean mayBeCanceled;

  boolean canceled;

  /** Whether a worker has received it. */
  boolean received;

  boolean postponed;

  JobCopy(ModelJob job, int partition, long offset, String id, List<JobCopy> lane) {
    this.id = id;
    this.job = job;
    this.partition = partition;
    this.offset = offset;
    this.lane = lane;
    lane.add(this);
  }

  boolean is(Phase phase) {
    return possible.size() == 1 && may(phase);
  }

  boolean may(Phase phase) {
    return possible.contains(phase);
  }

  boolean mayBeOpen() {
    return may(Phase.READY) || may(Phase.HELD) || may(Phase.DYING);
  }

  boolean isOpen() {
    return possible.stream().allMatch(Phase::isOpen);
  }

  boolean mayHaveBeen(Phase phase) {
    return ever.contains(phase);
  }

  /** Notes a change that has certainly happened in the broker's memory. */
  void become(Phase phase) {
    possible.clear();
    allow(phase);
  }

  /** Notes a change that may have happened. */
  void allow(Phase phase) {
    version += possible.add(phase) ? 1 : 0;
    recoverable.add(phase);
    ever.add(phase);
    if (mayBeCanceled && phase != Phase.HELD && phase != Phase.DROPPED) {
      allow(Phase.DROPPED);
    }
  }

  void move(Phase from, Phase to) {
    if (possible.remove(from)) {
      allow(to);
    }
  }

  /** Returns the action to run when the broker confirms the changes made so far. */
  Runnable confirmation() {
    int then = version;
    return () -> {
      if (version == then) {
        confirmedVersion = then;
        recoverable.retainAll(possible);
      }
    };
  }

  void restarted(boolean lossy) {
    canceled &= !lossy;

    if (lossy || version != confirmedVersion) {
      holder = null;
      earliestExpiryMillis = 0;
      earliestRetryMillis = 0;
      minFailures = 0;
    }
    (lossy ? ever : recoverable).forEach(this::allow);
    expiryCounted = false;
    extendedMillis = 0;
  }

  @Override
  public String toString() {
    return partition + ":" + offset + possible + (doomed ? " doomed" : "");
  }
}
