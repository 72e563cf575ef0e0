package io.blipmq.core.search;

import io.blipmq.api.Message;
import io.blipmq.core.search.MessageFinder.Found;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Reads the messages that one search asks for, at falling offsets. Where they lie close together,
 * it reads growing ranges, because a single message costs the log as much as a page. For one
 * thread, which may wait for the log.
 */
final class Candidates {
  private static final int MAX_RANGE = 4_096;
  private static final long MAX_BYTES = 1 << 20;

  /** Reading this much between two candidates costs less than another request to the log. */
  private static final long NEAR_BYTES = 64 << 10;

  private final Partition partition;
  private final long lowest;
  private final Predicate<Message> isCandidate;

  /** Every candidate from {@link #covered} on that has not been asked for, oldest first. */
  private final ArrayDeque<Found> kept = new ArrayDeque<>(1);

  private long covered = Long.MAX_VALUE;
  private long keptBytes;
  private long range = 1;
  private long seen;
  private long seenBytes;

  Candidates(Partition partition, long lowest, Predicate<Message> isCandidate) {
    this.partition = partition;
    this.lowest = lowest;
    this.isCandidate = isCandidate;
  }

  /** Returns the message at an offset below all earlier ones, if it is stored and a candidate. */
  Optional<Found> at(long offset) {
    if (offset < covered) {
      readUpTo(offset);
    }
    while (!kept.isEmpty() && kept.getLast().offset() >= offset) {
      Found newest = kept.removeLast();
      if (newest.offset() == offset) {
        return Optional.of(newest);
      }
    }
    return Optional.empty();
  }

  private void readUpTo(long last) {
    long averageBytes = seenBytes / Math.max(1, seen) + 1;
    boolean near = covered - last <= NEAR_BYTES / averageBytes;
    range = near ? Math.min(Math.min(4 * range, MAX_RANGE), MAX_BYTES / averageBytes) : 1;
    covered = Math.max(lowest, last + 1 - range);
    kept.clear();
    keptBytes = 0;
    seen = 0;
    seenBytes = 0;
    var ignored = MessageScan.run(partition, covered, last + 1, this::see);
  }

  private boolean see(long offset, Message message) {
    seen++;
    seenBytes += message.memoryBytes();
    if (isCandidate.test(message)) {
      kept.addLast(new Found(partition, offset, message));
      keptBytes += message.memoryBytes();
    }
    while (keptBytes > MAX_BYTES && kept.size() > 1) {
      Found oldest = kept.removeFirst();
      keptBytes -= oldest.message().memoryBytes();
      covered = oldest.offset() + 1;
    }
    return true;
  }
}
