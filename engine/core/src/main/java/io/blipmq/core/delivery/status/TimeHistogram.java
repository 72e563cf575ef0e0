package io.blipmq.core.delivery.status;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** Counts durations in fixed buckets. Not thread-safe; other threads get a {@link #copy}. */
public final class TimeHistogram {
  /** The inclusive upper bounds of the buckets. One more bucket has the longer durations. */
  public static final List<Double> BOUNDS_SECONDS =
      List.of(0.005, 0.025, 0.1, 0.25, 1.0, 2.5, 10.0, 30.0, 120.0, 600.0, 3_600.0, 21_600.0);

  private final long[] counts = new long[BOUNDS_SECONDS.size() + 1];
  private double sumSeconds;

  /** Creates an empty histogram. */
  public TimeHistogram() {}

  /** Counts a duration {@code weight} times. */
  public void add(double seconds, long weight) {
    int found = Collections.binarySearch(BOUNDS_SECONDS, seconds);
    counts[found < 0 ? -found - 1 : found] += weight;
    sumSeconds += seconds * weight;
  }

  /** Returns how many durations are in this bucket or an earlier one. */
  public long countUpTo(int bucket) {
    return Arrays.stream(counts, 0, bucket + 1).sum();
  }

  public long count() {
    return countUpTo(counts.length - 1);
  }

  public double sumSeconds() {
    return sumSeconds;
  }

  TimeHistogram copy() {
    var copy = new TimeHistogram();
    System.arraycopy(counts, 0, copy.counts, 0, counts.length);
    copy.sumSeconds = sumSeconds;
    return copy;
  }
}
