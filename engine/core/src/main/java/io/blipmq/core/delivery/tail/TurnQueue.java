package io.blipmq.core.delivery.tail;

import io.blipmq.core.runtime.Timeout;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.NavigableSet;
import java.util.SequencedMap;
import java.util.TreeSet;

/**
 * The subscriptions that wait for a turn, by their timers. Guarded by the {@link TailBudget}.
 *
 * <p>The smallest request goes first, and slow consumers go last. The oldest request is overtaken
 * only by a limited number of cursors, so none waits forever.
 */
final class TurnQueue {
  private record Request(Timeout turn, boolean slow, long cursors, long number) {}

  private final SequencedMap<Timeout, Request> byAge = new LinkedHashMap<>();
  private final NavigableSet<Request> byCost =
      new TreeSet<>(
          Comparator.comparing(Request::slow)
              .thenComparingLong(Request::cursors)
              .thenComparingLong(Request::number));

  private final long maxOvertaking;
  private long overtaking;
  private long requests;

  TurnQueue(long maxOvertaking) {
    this.maxOvertaking = maxOvertaking;
  }

  /** Adds a request. One that already waits keeps its place. */
  void add(Timeout turn, long cursors, boolean slow) {
    if (!byAge.containsKey(turn)) {
      var request = new Request(turn, slow, cursors, requests++);
      byAge.put(turn, request);
      byCost.add(request);
    }
  }

  void remove(Timeout turn) {
    if (byAge.containsKey(turn)) {
      boolean oldest = byAge.firstEntry().getKey().equals(turn);
      Request request = byAge.remove(turn);
      byCost.remove(request);
      overtaking = oldest ? 0 : overtaking + request.cursors;
    }
  }

  boolean isEmpty() {
    return byAge.isEmpty();
  }

  /** Returns whether a consumer waits that is not known to be slow. */
  boolean hasPrompt() {
    return !isEmpty() && !byCost.first().slow;
  }

  /** Returns whose turn is next. The queue must not be empty. */
  Timeout next() {
    return overtaking < maxOvertaking ? byCost.first().turn : byAge.firstEntry().getKey();
  }
}
