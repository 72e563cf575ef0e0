package io.blipmq.journal.segment;

/**
 * A segment that takes no more records.
 *
 * @param firstId the id of its first record
 * @param size its size in bytes
 */
public record SealedSegment(long firstId, long size) {}
