package io.blipmq.api;

/**
 * Statistics of deduplication by {@linkplain Message.Builder#dedupId id}.
 *
 * @param duplicates the number of messages not stored because their id was known, since the broker
 *     started
 * @param ids the number of ids that the broker currently remembers
 * @param evicted the number of ids forgotten before the end of their window, to stay within the
 *     memory limit
 */
public record DedupStats(long duplicates, long ids, long evicted) {
  /** An instance with all counts at zero. */
  public static final DedupStats NONE = new DedupStats(0, 0, 0);
}
