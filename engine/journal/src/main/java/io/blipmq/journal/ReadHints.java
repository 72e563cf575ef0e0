package io.blipmq.journal;

import io.blipmq.core.port.ReadRequest;
import io.blipmq.journal.format.IndexDescriptor;
import java.util.Comparator;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * Remembers the segments in which reads found their first message, so that a read of a single
 * message need not consult the index of every earlier segment. Reading thread only.
 */
final class ReadHints {
  private static final int MAX_HINTS = 4_096;
  private static final int FIRST_SWEEP = 16;
  private static final int NEIGHBORHOODS = 64;
  private static final int TOPICS_PER_NEIGHBORHOOD = 1_024;

  /** No earlier segment has a message of the partition at or after the offset. */
  private record Hint(long partition, long offset, long segment) {}

  private final TreeSet<Hint> hints =
      new TreeSet<>(Comparator.comparingLong(Hint::partition).thenComparingLong(Hint::offset));

  private final LongPredicate segmentExists;

  /**
   * For each of the last ranges of topic numbers that were read, the segment of a first message.
   */
  private final long[] neighbors = new long[NEIGHBORHOODS];

  /** The number of hints at which those of deleted segments are next removed. */
  private int sweepAt = FIRST_SWEEP;

  ReadHints(LongPredicate segmentExists) {
    this.segmentExists = segmentExists;
  }

  /** Returns a segment at which a read may begin, if it still exists; 0 if none is known. */
  long segment(ReadRequest request) {
    Hint wanted = hint(request, 0);
    Hint known = hints.floor(wanted);
    return known != null && known.partition() == wanted.partition() ? known.segment() : 0;
  }

  /**
   * Returns a segment that may have a read's first message; 0 for none. When each entity has a
   * topic, those with close numbers were written at about the same time, and are read one after
   * another.
   */
  long guess(ReadRequest request) {
    return request.topic() < TOPICS_PER_NEIGHBORHOOD ? 0 : neighbors[neighborhood(request)];
  }

  private static int neighborhood(ReadRequest request) {
    return Math.floorMod(request.topic() / TOPICS_PER_NEIGHBORHOOD, NEIGHBORHOODS);
  }

  /** Notes the segment of a read's first message. Keeps the lowest offset for each segment. */
  void found(ReadRequest request, long segment) {
    neighbors[neighborhood(request)] = segment;
    if (segment(request) == segment) {
      return;
    }
    if (hints.size() >= sweepAt) {
      sweep();
    }
    Hint hint = hint(request, segment);
    Hint next = hints.higher(hint);
    if (next != null && next.partition() == hint.partition() && next.segment() == segment) {
      hints.remove(next);
    }
    hints.remove(hint);
    hints.add(hint);
  }

  private void sweep() {
    hints.removeIf(hint -> !segmentExists.test(hint.segment()));
    if (hints.size() == MAX_HINTS) {
      hints.clear();
    }
    sweepAt = Math.clamp(2L * hints.size(), FIRST_SWEEP, MAX_HINTS);
  }

  private static Hint hint(ReadRequest request, long segment) {
    return new Hint(
        IndexDescriptor.key(request.topic(), request.partition()), request.from(), segment);
  }
}
