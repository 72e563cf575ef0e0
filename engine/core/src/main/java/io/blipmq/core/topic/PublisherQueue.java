package io.blipmq.core.topic;

import io.blipmq.api.ErrorCode;
import io.blipmq.core.runtime.Timeout;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The publications that wait for room in a partition, and then perhaps in the log, and the time
 * since which it refuses others. A partition gets one when it first holds a publisher back. Shares
 * the partition's lock.
 */
final class PublisherQueue {
  /** How often an overdue publication checks whether it still waits only for the log. */
  private static final long OVERDUE_NANOS = 100_000_000;

  private final Partition partition;
  private final PartitionAppender appender;
  private final EngineServices services;

  /** They are charged to the memory budget, so their number is bounded. */
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(1);

  private volatile boolean empty = true;

  /** Whether the first publication waits only for {@link LogRoom}. */
  private volatile boolean waitsForLog;

  /** The end offset and the time at which a publisher was first refused. */
  private long refusedAt = -1;

  private long refusedNanos;

  /** A publication that waits for room; fires at its deadline. */
  private final class Waiting extends Timeout {
    private final Publication publication;
    private final PublishListener listener;
    private final long cost;
    private final long sinceNanos;
    private boolean admitted;
    private long outcome;

    Waiting(Publication publication, PublishListener listener, long cost, long sinceNanos) {
      this.sinceNanos = sinceNanos;
      this.publication = publication;
      this.listener = listener;
      this.cost = cost;
    }

    @Override
    protected void fire() {
      giveUp(this);
    }
  }

  PublisherQueue(Partition partition) {
    this.partition = partition;
    this.appender = partition.appender();
    this.services = partition.services();
  }

  /** Any thread. */
  boolean isEmpty() {
    return empty;
  }

  /** Queues a publication until it fits, or until its deadline. Requires the lock. */
  void add(Publication publication, PublishListener listener, long cost, long waitedNanos) {
    long now = services.nanos();
    var waits = new Waiting(publication, listener, cost, now - waitedNanos);
    waiting.add(waits);
    empty = false;
    services.timers().schedule(waits, now + publication.deadlineNanos());
  }

  boolean waitsForLog() {
    return waitsForLog;
  }

  /** Notes that a publication was refused at the partition's end. Requires the lock. */
  void refused(long endOffset) {
    if (refusedAt != endOffset) {
      refusedAt = endOffset;
      refusedNanos = services.nanos();
    }
  }

  /**
   * Returns how long the first publisher has waited, or else how long ago one was first refused at
   * this end offset. Requires the lock.
   */
  Optional<Duration> heldFor(long endOffset) {
    Waiting first = waiting.peekFirst();
    return first == null && refusedAt != endOffset
        ? Optional.empty()
        : Optional.of(
            Duration.ofNanos(services.nanos() - (first == null ? refusedNanos : first.sinceNanos)));
  }

  /** Takes the lock, makes a change, and admits the publications that then fit. */
  void admit(Runnable change) {
    List<Waiting> admitted =
        partition.locked(() -> {
          change.run();
          return storeFitting();
        });
    for (Waiting one : admitted) {
      services.timers().cancel(one);
      appender.finish(one.outcome, one.publication, one.listener, one.cost);
    }
  }

  private List<Waiting> storeFitting() {
    List<Waiting> admitted = new ArrayList<>();
    Waiting first = waiting.peekFirst();
    boolean held = false;
    while (first != null && appender.mayEndWait(first.publication, first.cost)) {
      held = isHeldForLog(first);
      if (held) {
        break;
      }
      admitted.add(waiting.removeFirst());
      first.admitted = true;
      first.outcome =
          appender.endWait(first.publication, first.listener, services.nanos() - first.sinceNanos);
      first = waiting.peekFirst();
    }
    waitsForLog = held;
    empty = first == null;
    return admitted;
  }

  private boolean isHeldForLog(Waiting one) {
    return !partition.isDeleted() && services.logRoom().holds(partition, one.publication, one.cost);
  }

  /** Removes a publication after its deadline, unless it only waits for the log. */
  private boolean removeOverdue(Waiting one) {
    if (one.admitted) {
      return false;
    }
    if (waitsForLog) {
      services.timers().schedule(one, services.nanos() + OVERDUE_NANOS);
      return false;
    }
    waiting.remove(one);
    empty = waiting.isEmpty();
    return true;
  }

  private void giveUp(Waiting one) {
    if (partition.locked(() -> removeOverdue(one))) {
      services.budget().releaseMessages(one.cost);
      one.listener.refused(
          ErrorCode.QUEUE_FULL,
          "topic "
              + partition.topic().name()
              + " or one of its subscriptions is full and made no room within "
              + one.publication.deadlineNanos() / 1_000_000
              + " ms; consume more, or raise its capacity");
      appender.roomMade();
    }
  }
}
