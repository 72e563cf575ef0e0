package io.blipmq.journal.segment;

/**
 * Entries of one partition in a segment's index, ascending.
 *
 * @param more whether the index has further entries for the partition
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record IndexEntries(long[] offsets, long[] positions, boolean more) {
  static final IndexEntries NONE = new IndexEntries(new long[0], new long[0], false);
}
