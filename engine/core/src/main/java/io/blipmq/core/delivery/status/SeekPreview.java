package io.blipmq.core.delivery.status;

/**
 * The effect that a group's seek would have in one partition.
 *
 * @param to the offset where it would continue
 * @param again settled messages that it would get again
 * @param skipped unsettled messages that it would not get
 */
public record SeekPreview(long to, long again, long skipped) {}
