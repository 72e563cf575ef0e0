package io.blipmq.journal.segment;

import java.util.List;
import java.util.Optional;

/**
 * The end of a replayed log, where appends continue.
 *
 * @param nextId the id of the next record
 * @param segment the last segment, open; empty if the next record begins one
 * @param index the index of the last segment
 * @param sealed the other segments, oldest first
 * @param syncedId the id through which the log is synced
 * @param lastMark the id of the last sync mark; 0 if there is none
 */
public record LogEnd(
    long nextId,
    Optional<Segment> segment,
    IndexBuilder index,
    List<SealedSegment> sealed,
    long syncedId,
    long lastMark) {
  /** Returns the total size of all segments. */
  public long storedBytes() {
    return sealed.stream().mapToLong(SealedSegment::size).sum()
        + segment.map(Segment::size).orElse(0L);
  }

  /** Returns the sealed segments that have records after {@code syncedId}. */
  public List<Long> unsynced() {
    long first = 0;
    for (SealedSegment one : sealed) {
      first = one.firstId() <= syncedId + 1 ? one.firstId() : first;
    }
    long from = first;
    return sealed.stream().map(SealedSegment::firstId).filter(id -> id >= from).toList();
  }
}
