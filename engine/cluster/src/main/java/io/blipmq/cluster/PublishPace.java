package io.blipmq.cluster;

/**
 * Predicts whether the next publish is near enough for other records to share its entry. Guarded by
 * the monitor of {@link Proposals}.
 *
 * <p>A producer that awaits each job would cause three entries: the publish, the lease and the
 * acknowledgement. While publishes follow each other within two commit times, the other records
 * wait for the next one, but no longer than that. A publish never waits, and neither does the lease
 * of a job that follows a pause.
 */
final class PublishPace {
  private static final long MAX_WINDOW_NANOS = 50_000_000;

  /** A moving average of the time from a proposal to its confirmation. */
  private long commitNanos;

  private long publishedNanos;
  private boolean steady;

  void committed(long tookNanos) {
    commitNanos += (Math.min(tookNanos, MAX_WINDOW_NANOS) - commitNanos) / 4;
  }

  void published(long nowNanos) {
    long gapNanos = nowNanos - publishedNanos;
    steady = gapNanos >= 0 && gapNanos < windowNanos();
    publishedNanos = nowNanos;
  }

  /** Returns how long a batch without messages should wait for the next publish; 0 for not. */
  long lingerNanos(long nowNanos) {
    return steady ? Math.max(0, publishedNanos + windowNanos() - nowNanos) : 0;
  }

  private long windowNanos() {
    return Math.min(2 * commitNanos, MAX_WINDOW_NANOS);
  }
}
