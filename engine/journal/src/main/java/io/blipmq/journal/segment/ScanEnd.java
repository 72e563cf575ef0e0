package io.blipmq.journal.segment;

/**
 * The end of a segment's records.
 *
 * @param nextId the id after the last valid record
 * @param afterGap whether that record was a gap, after which any higher id is valid
 * @param end the position after the last valid record
 */
public record ScanEnd(long nextId, boolean afterGap, long end) {}
