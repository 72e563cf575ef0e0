package io.blipmq.core.port;

/**
 * Asks a log for messages of a partition.
 *
 * @param from the first offset
 * @param to the offset after the last; everything below it has been confirmed
 * @param place the log position that the previous page returned; 0 for the first read
 * @param maxBytes the page ends with the message that reaches this much memory
 */
public record ReadRequest(int topic, int partition, long from, long to, long place, int maxBytes) {}
