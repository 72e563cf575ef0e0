package io.blipmq.core.keyspace;

import org.jspecify.annotations.Nullable;

/**
 * Says which of a stream's oldest entries to remove.
 *
 * @param maxLength how many entries to keep; applies only if {@code minId} is null
 * @param minId the lowest ID to keep
 * @param approximate whether appends may trim only now and then
 * @param limit the most entries to remove at a time; no limit unless it is positive
 */
public record TrimRule(long maxLength, @Nullable StreamId minId, boolean approximate, long limit) {
  /** An approximate length is enforced once a stream has this many surplus entries, as in Redis. */
  private static final int SLACK = 100;

  /** Returns whether an append should trim this time. */
  boolean isDue(Stream stream) {
    if (!approximate) {
      return true;
    }
    return minId == null ? stream.length() - SLACK >= maxLength : stream.isTrimDue();
  }

  /** Returns the offset to trim up to, given the stream's end. May read from the journal. */
  long offset(Stream stream, long streamEnd) {
    EntryReader reader = stream.reader();
    long offset =
        minId == null ? stream.offsetOfLast(maxLength, streamEnd) : reader.atOrAfter(minId);
    long first = reader.first();
    long count = Math.min(offset, streamEnd) - Math.min(first, offset);
    long end = first + (limit > 0 ? Math.min(limit, count) : count);
    return minId == null ? end : reader.endOfOlder(minId, first, end);
  }
}
