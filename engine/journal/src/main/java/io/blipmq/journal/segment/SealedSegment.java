package io.blipmq.journal.segment;

/**
 * A segment to which nothing will be added.
 *
 * @param firstId its first record
 * @param size its bytes
 */
public record SealedSegment(long firstId, long size) {}
