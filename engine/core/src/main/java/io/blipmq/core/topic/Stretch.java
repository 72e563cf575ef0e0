package io.blipmq.core.topic;

/**
 * The messages between two entries of a {@link SparseIndex}. Immutable.
 *
 * @param from the first offset that is kept
 * @param to the offset after the last message
 * @param fromBytes the partition's bytes before the first message, or slightly fewer
 * @param toBytes the partition's bytes up to the end
 * @param fromMillis when the first message, or one shortly before it, was created
 * @param toMillis when the newest message was created, or a later time
 * @param firstBytes the size of the first message, if a scan has seen it
 */
record Stretch(
    long from,
    long to,
    long fromBytes,
    long toBytes,
    long fromMillis,
    long toMillis,
    int firstBytes) {}
