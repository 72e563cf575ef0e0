package io.blipmq.cluster;

import io.blipmq.core.port.LogRecord;
import java.util.List;

/**
 * The records of one Raft entry.
 *
 * @param term the term of the leader whose engine appended them
 * @param number the batch's sequence number in that engine, starting at 1
 */
record Batch(long term, long number, List<LogRecord> records) {}
