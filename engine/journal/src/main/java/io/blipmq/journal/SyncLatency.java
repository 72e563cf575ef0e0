package io.blipmq.journal;

import java.util.Arrays;

/**
 * The sync times since the journal was opened. The snapshot is not atomic: a concurrent sync may be
 * included in only some of the values.
 *
 * @param boundsNanos the inclusive upper bounds of the buckets, ascending; the last is {@link
 *     Long#MAX_VALUE}
 * @param counts the number of syncs in each bucket, not cumulative
 * @param sumNanos the total time
 * @param maxNanos the longest sync
 */
// The arrays go straight into a metrics snapshot, and instances are never compared.
@SuppressWarnings("ArrayRecordComponent")
public record SyncLatency(long[] boundsNanos, long[] counts, long sumNanos, long maxNanos) {
  /** Returns an upper bound for the given quantile, from 0 to 1; 0 if there were no syncs. */
  public long quantileNanos(double part) {
    long rest = (long) Math.ceil(part * count());
    for (int i = 0; i < counts.length; i++) {
      rest -= counts[i];
      if (rest <= 0 && counts[i] > 0) {
        return Math.min(boundsNanos[i], maxNanos);
      }
    }
    return 0;
  }

  /** Returns the number of syncs. */
  public long count() {
    return Arrays.stream(counts).sum();
  }
}
