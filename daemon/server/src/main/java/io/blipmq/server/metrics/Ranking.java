package io.blipmq.server.metrics;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;

/** Keeps the items with the highest figures; of equal ones, those added first. One thread. */
final class Ranking<T> {
  private final int most;
  private final Comparator<T> order;
  private final List<T> kept = new ArrayList<>();
  private long added;

  Ranking(int most, ToLongFunction<T> figure) {
    this.most = most;
    this.order = Comparator.comparingLong(figure).reversed();
  }

  void add(T item) {
    added++;
    kept.add(item);
    if (kept.size() > most + most / 4) {
      trim();
    }
  }

  /** Counts items that cannot be among the highest. */
  void skip(long items) {
    added += items;
  }

  private void trim() {
    kept.sort(order);
    kept.subList(Math.min(most, kept.size()), kept.size()).clear();
  }

  /** Returns the kept items, the highest first. */
  List<T> highest() {
    trim();
    return List.copyOf(kept);
  }

  long leftOut() {
    return Math.max(0, added - most);
  }
}
